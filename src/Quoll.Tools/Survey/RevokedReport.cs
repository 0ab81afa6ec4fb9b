using Quoll.Protocol;
using Quoll.Server.Tls;

namespace Quoll.Tools.Survey;

/// <summary>Lets a tool compare the servers' lists of revoked certificates, without revealing the names.</summary>
internal sealed record RevokedReport(int Subjects, string Fingerprint, bool IsFileUnusable = false)
{
    public static RevokedReport None { get; } = Of(RevokedList.Empty);

    public static RevokedReport Of(RevokedList list) => new(list.Names.Count, list.Fingerprint);

    public override string ToString() => $"{Plural.Of(Subjects, "subject")}, fingerprint {Fingerprint}";
}
