using System.Security.Cryptography;
using System.Text;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;

namespace Quoll.Core.Access;

/// <summary>An identity of a connection: a name in one scheme.</summary>
internal sealed record ProvedIdentity(string Scheme, string Name)
{
    /// <summary>The hash of the SASL password that has proved the identity; null for other proofs.</summary>
    public byte[]? Secret { get; init; }
}

/// <summary>Checks permissions and validates ACLs, for the schemes world, auth, digest, ip, sasl, x509 and super.</summary>
internal sealed class AccessControl(PeerOptions options)
{
    /// <summary>
    /// The length of all names of a connection's identities. They are sent with each change that a follower forwards, and stay in memory.
    /// </summary>
    private const int MaxNames = 16 * 1024;

    private const string Digest = "digest";
    private const string Ip = "ip";
    private const string Sasl = "sasl";
    public const string Super = "super";
    private const string X509 = "x509";
    private const string CommonName = "CN=";

    /// <summary>True if one of the identities is of a scheme that every client must use. Only then may a caller ask for anything.</summary>
    public bool Admits(ProvedIdentity[] identities) =>
        options.EnforcedAuthSchemes.Count == 0 || identities.Any(identity => options.EnforcedAuthSchemes.Contains(identity.Scheme));

    /// <summary>True if one of the identities has one of the wanted permissions.</summary>
    public bool Allows(AclList acl, Permissions wanted, ProvedIdentity[] identities)
    {
        if (options.SkipAcl || acl.Entries.Length == 0 || (acl.Grants.ToAnyone & wanted) != 0)
            return true;
        foreach (var identity in identities)
        {
            if (identity.Scheme == Super || (GrantedTo(identity, acl.Grants) & wanted) != 0)
                return true;
        }

        return false;
    }

    /// <summary>True for the superuser, and for a user to whom the root's ACL grants everything by name.</summary>
    public bool OwnsRoot(DataTree tree, ProvedIdentity[] identities) =>
        IsNamed(tree.Acls[tree[DataTree.Root].Acl], Permissions.All, identities);

    /// <summary>True for the superuser, and for a user to whom a list grants at least this by name.</summary>
    public bool IsNamed(AclList acl, Permissions granted, ProvedIdentity[] identities)
    {
        var byName = new AclList([.. acl.Entries.Where(
            entry => (entry.Permissions & granted) == granted && entry is { Scheme: not ("world" or Ip) })]);
        return identities.Any(identity => identity.Scheme == Super)
            || (byName.Entries.Length > 0 && Allows(byName, Permissions.All, identities));
    }

    /// <summary>
    /// The list to store: without duplicates, and with <c>auth</c> replaced by the caller's identities. Some nulls are marshalling errors
    /// and others invalid lists, depending on where Apache's server finds them.
    /// </summary>
    public ErrorCode Fixup(AclRow[] entries, ProvedIdentity[] identities, out AclRow[] result)
    {
        result = [];
        if (!TryRemoveDuplicates(entries, out var unique))
            return ErrorCode.MarshallingError;
        var fixedUp = new List<AclRow>();
        foreach (var entry in unique)
        {
            var error = Add(entry, identities, fixedUp);
            if (error != ErrorCode.Ok)
                return error;
        }

        result = [.. fixedUp];
        return result.Length == 0 ? ErrorCode.InvalidAcl : ErrorCode.Ok;
    }

    /// <summary>
    /// The identities of a connection after it authenticated; null if that failed. Digest always succeeds: a wrong password is only
    /// another identity.
    /// </summary>
    public ProvedIdentity[]? Authenticate(string scheme, JuteBytes auth, ProvedIdentity[] identities)
    {
        if (!IsKnown(scheme) || scheme == Sasl)
            return null;
        if (scheme == Ip)
            return identities;

        // The certificate was checked when the client connected.
        if (scheme == X509)
            return Array.Exists(identities, identity => identity.Scheme == X509) ? identities : null;
        if (auth.IsNull || identities.Length > options.MaxIdentities)
            return null;
        var name = DigestOf(auth.ToString());
        if (identities.Sum(identity => identity.Name.Length) + name.Length > MaxNames)
            return null;
        var added = new List<ProvedIdentity>(identities);
        if (name == options.SuperDigest)
            added.Add(new ProvedIdentity(Super, ""));
        added.Add(new ProvedIdentity(Digest, name));
        return [.. added.Distinct()];
    }

    /// <summary>The identities of a connection after a user has logged in by SASL.</summary>
    /// <param name="user">The user.</param>
    /// <param name="identities">The identities so far.</param>
    /// <param name="checkedBy">The list against which the password was checked; null for Kerberos.</param>
    public ProvedIdentity[] WithSaslUser(string user, ProvedIdentity[] identities, SaslUsers? checkedBy = null) =>
        With(new ProvedIdentity(Sasl, user) { Secret = checkedBy?.SecretOf(user) }, identities);

    /// <summary>The identities of a connection whose client has shown a certificate with this subject.</summary>
    public ProvedIdentity[] WithCertificate(string subject, ProvedIdentity[] identities) =>
        With(new ProvedIdentity(X509, subject), identities);

    /// <summary>True if a reload has removed or changed the superuser or a SASL user among these identities.</summary>
    public bool AreRevoked(ProvedIdentity[] identities) => Array.Exists(identities, identity => identity switch
    {
        { Scheme: Super } => !Array.Exists(identities, IsSuperUser),
        { Secret: { } secret } => !secret.AsSpan().SequenceEqual(options.Sasl.Users?.SecretOf(identity.Name)),
        _ => false,
    });

    /// <summary>
    /// The identity that a client cannot have invented: its SASL user, else its certificate, else the superuser. Null
    /// if it has none. Any password makes a digest identity.
    /// </summary>
    public static (string Scheme, string Name)? VerifiedNameIn(ProvedIdentity[] identities)
    {
        (string, string)? found = null;
        foreach (var (scheme, name) in identities)
        {
            if (scheme == Sasl)
                return (scheme, name);
            if (scheme == X509)
                found = (scheme, name);
            else if (scheme == Super)
                found ??= (Digest, Super);
        }

        return found;
    }

    /// <summary>
    /// Removes the digest identities of a client that has a certificate or a SASL name. Any password makes a digest
    /// identity, so a client could otherwise add the name of another user to its own.
    /// </summary>
    public static ProvedIdentity[] WithoutInventedNames(ProvedIdentity[] identities) =>
        Array.Exists(identities, identity => identity.Scheme is X509 or Sasl)
            ? Array.FindAll(identities, identity => identity.Scheme != Digest)
            : identities;

    /// <summary>True for one or more ASCII letters, digits, hyphens or underscores.</summary>
    public static bool IsPlainName(string name) =>
        name.Length > 0 && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_');

    /// <summary>The list as a caller without ADMIN sees it: no hashes of passwords.</summary>
    public static AclRow[] Redact(AclRow[] entries) =>
        [.. entries.Select(entry => entry is { Scheme: Digest, Name: { } name } && name.Contains(':', StringComparison.Ordinal)
            ? entry with { Name = name[..name.IndexOf(':', StringComparison.Ordinal)] + ":x" }
            : entry)];

    /// <summary>The name that <c>whoAmI</c> returns for an identity: never a hash, and nothing for a scheme without ACLs.</summary>
    public string UserOf(ProvedIdentity identity) => IsKnown(identity.Scheme) ? NameOf(identity) : "";

    /// <summary>The name of an identity for people: never a hash.</summary>
    public static string NameOf(ProvedIdentity identity) =>
        identity.Scheme == Digest ? identity.Name.Split(':')[0] : identity.Name;

    private bool IsSuperUser(ProvedIdentity identity) => identity.Scheme switch
    {
        Digest => identity.Name == options.SuperDigest,
        Sasl => options.Sasl.SuperUsers.Contains(identity.Name),
        X509 => identity.Name == options.SuperSubject || HasSuperPrefix(identity.Name),
        _ => false,
    };

    // The rest must be a plain name, so that neither a host name nor a subject with further attributes matches.
    public bool HasSuperPrefix(string subject) => options.SuperPrefix is { } prefix
        && subject.StartsWith(CommonName + prefix, StringComparison.Ordinal)
        && IsPlainName(subject[(CommonName.Length + prefix.Length)..]);

    private ProvedIdentity[] With(ProvedIdentity proved, ProvedIdentity[] identities) =>
        [.. identities.Append(proved).Concat(IsSuperUser(proved) ? [new ProvedIdentity(Super, "")] : []).Distinct()];

    private ErrorCode Add(AclRow entry, ProvedIdentity[] identities, List<AclRow> result)
    {
        switch (entry)
        {
            case { Scheme: null }:
                return ErrorCode.InvalidAcl;
            case { Scheme: "world" or Digest or Ip or Sasl or X509, Name: null } when entry.Scheme == "world" || IsKnown(entry.Scheme):
                return ErrorCode.MarshallingError;
            case { Scheme: "world", Name: "anyone" }:
                result.Add(entry);
                return ErrorCode.Ok;
            case { Scheme: "auth" }:
                var mine = identities.Where(identity => identity.Scheme is Digest or Sasl or X509 && IsKnown(identity.Scheme)).ToList();
                result.AddRange(mine.Select(identity => new AclRow(entry.Permissions, identity.Scheme, identity.Name)));
                return mine.Count > 0 ? ErrorCode.Ok : ErrorCode.InvalidAcl;
            case { Scheme: Ip } when IpAddressText.IsValid(entry.Name!):
            case { Scheme: Digest } when IsKnown(Digest) && IsDigest(entry.Name!):
            case { Scheme: Sasl } when IsKnown(Sasl) && IsPrincipal(entry.Name!):
            case { Scheme: X509 } when IsKnown(X509) && DistinguishedName.IsValid(entry.Name!):
                result.Add(entry);
                return ErrorCode.Ok;
            default:
                return ErrorCode.InvalidAcl;
        }
    }

    // False where Java's comparison of two entries finds a null: in the scheme if the permissions are equal, or in the name if the schemes
    // are equal too.
    private static bool TryRemoveDuplicates(AclRow[] entries, out List<AclRow> unique)
    {
        unique = [];
        var seen = new HashSet<AclRow>();
        var permissions = new HashSet<Permissions>();
        var schemes = new HashSet<(Permissions, string?)>();
        foreach (var entry in entries)
        {
            if (entry.Scheme is null && permissions.Contains(entry.Permissions))
                return false;
            if (entry.Name is null && schemes.Contains((entry.Permissions, entry.Scheme)))
                return false;
            if (!seen.Add(entry))
                continue;
            unique.Add(entry);
            permissions.Add(entry.Permissions);
            schemes.Add((entry.Permissions, entry.Scheme));
        }

        return true;
    }

    private Permissions GrantedTo(ProvedIdentity identity, AclGrants grants) => identity switch
    {
        _ when !IsKnown(identity.Scheme) => 0,
        { Scheme: Ip } => grants.ToAddress(identity.Name),
        { Scheme: Sasl, Name: Super } => grants.ToSomeSaslUser,
        { Scheme: Sasl } => grants.To(Sasl, identity.Name) | grants.To(Sasl, options.Sasl.AnyUser),
        _ => grants.To(identity.Scheme, identity.Name),
    };

    public bool IsKnown(string scheme) => scheme switch
    {
        Ip => true,
        Digest => options.DigestAuthenticationEnabled,
        Sasl => options.Sasl.IsInAcls,
        X509 => options.AcceptsCertificates,
        _ => false,
    };

    // As Apache's KerberosName: service, optionally /host, and @realm; or any text without an @.
    private static bool IsPrincipal(string name)
    {
        var at = name.IndexOf('@', StringComparison.Ordinal);
        return at < 0 || (name.AsSpan(0, at).Count('/') <= 1 && name.AsSpan(at + 1).IndexOfAny('/', '@') < 0);
    }

    // As Java's String.split(":").length == 2: trailing empty parts do not count.
    private static bool IsDigest(string name) => name.TrimEnd(':').Split(':').Length == 2;

    /// <summary>The name of a digest identity, as in ACLs and in <c>superDigest</c>.</summary>
    public string DigestOf(string userAndPassword)
    {
        var bytes = Encoding.UTF8.GetBytes(userAndPassword);
        var hash = CryptographicOperations.HashData(AlgorithmNamed(options.DigestAlgorithm), bytes);
        return userAndPassword.Split(':', 2)[0] + ":" + Convert.ToBase64String(hash);
    }

    private static HashAlgorithmName AlgorithmNamed(string name) =>
        name.Replace("-", "", StringComparison.Ordinal).ToUpperInvariant() switch
        {
            "SHA256" => HashAlgorithmName.SHA256,
            "SHA384" => HashAlgorithmName.SHA384,
            "SHA512" => HashAlgorithmName.SHA512,
            "SHA3256" => HashAlgorithmName.SHA3_256,
            "SHA3384" => HashAlgorithmName.SHA3_384,
            "SHA3512" => HashAlgorithmName.SHA3_512,
            "MD5" => HashAlgorithmName.MD5,
            _ => HashAlgorithmName.SHA1,
        };
}
