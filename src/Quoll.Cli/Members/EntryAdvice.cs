using Quoll.Core.Quorum;

namespace Quoll.Cli.Members;

/// <summary>
/// Advice on the form of a new <c>server.N</c> entry. It names no client port: on an ensemble with TLS, ;2181 would
/// admit clients without a certificate, and ;;2281 would break Curator.
/// </summary>
internal static class EntryAdvice
{
    public const string Form = "server.N=host:2888:3888, ending like the entries that quoll config shows";

    /// <summary>Returns what to check after the servers have refused the entries of <c>-add</c>.</summary>
    public static string AfterRefusal(EnsembleConfig current) =>
        $"Check the entries. A new entry has the form {Form}, with ports that no other server uses. "
        + "At least one voter must remain."
        + (current.Members.Values.Any(member => member.ClientPort is not null || member.SecureClient is not null)
            ? ""
            : " The current entries have no client port, which -add needs: use -members or -file instead.");

    /// <summary>Returns a warning for each entry with a plaintext port, if no current entry has one.</summary>
    public static IEnumerable<string> PlaintextWarnings(EnsembleConfig current, IEnumerable<string> entries) =>
        from entry in entries
        where current.Members.Values.All(member => member.ClientPort is null)
        let port = Member.Parse(0, entry.Split('=', 2)[^1], out _)?.ClientPort
        where port is not null
        select $"Warning: {entry} opens port {port} to clients without TLS or a certificate. "
            + "No current entry has such a port: compare it with quoll config.";
}
