using Microsoft.AspNetCore.Http;
using Quoll.Core.Access;

namespace Quoll.Admin.Http;

/// <summary>
/// The user of a console, as its server describes that user to the others: by the kinds of the logins, without a name
/// or a password. The asked server applies its own rules to these.
/// </summary>
/// <param name="Kinds">Some of x509, sasl, digest and super.</param>
/// <param name="Revoked">The fingerprint of the revoked list against which a certificate was checked.</param>
internal sealed record Viewer(IReadOnlyList<string> Kinds, string Revoked)
{
    public const string Key = "viewer";

    // No scheme accepts this name in an ACL.
    private const string NoName = "@@";

    private static readonly string[] AllKinds = ["x509", "sasl", "digest", AccessControl.Super];

    public ProvedIdentity[] Identities => [.. Kinds.Select(kind => new ProvedIdentity(kind, NoName))];

    /// <summary>The parameters with which a question must begin.</summary>
    public string Parameters => $"{Key}={string.Join(',', Kinds)}&revoked={Revoked}";

    public static Viewer Of(ProvedIdentity[] identities, string revoked) =>
        new([.. AllKinds.Intersect(identities.Select(identity => identity.Scheme))], revoked);

    /// <summary>Only the first value of each parameter counts, because later ones could come from the user.</summary>
    public static Viewer In(IQueryCollection query) =>
        new([.. AllKinds.Intersect(FirstOf(query, Key).Split(','))], FirstOf(query, "revoked"));

    private static string FirstOf(IQueryCollection query, string key) => query[key].FirstOrDefault() ?? "";
}
