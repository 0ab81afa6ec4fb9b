using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;

namespace Quoll.Cli;

/// <summary>Messages for errors: zkCli's text first, then the server that returned the error, then a remedy.</summary>
internal static class Errors
{
    /// <param name="e">The error.</param>
    /// <param name="client">The client that received it.</param>
    /// <param name="remedy">Replaces the usual advice for this error.</param>
    public static string Explain(ZooKeeperException e, ZooKeeperClient? client, string? remedy = null)
    {
        var words = e is TransactionFailedException { FailedIndex: >= 0 and var index }
            ? $"Nothing was done: operation {index + 1} was refused ({e.Error})"
            : Words(e);
        var root = client?.Root is { Length: > 0 } chroot ? $", chroot {chroot}" : "";
        var server = client?.State.Server is { } told ? $" (asked {told}{root})" : "";

        // The client's own message already names the server, and the request's outcome.
        var what = words is null ? e.Message : words + server;
        var todo = remedy ?? e.Error switch
        {
            ErrorCode.NoNode when e is not TransactionFailedException => null,
            ErrorCode.NoAuth => "whoami shows your identities, and getAcl shows who has access. "
                + LoginAdvice.AfterRefusal(client?.Options)
                + (e.Message.Contains(Failures.HiddenAcl, StringComparison.Ordinal) ? $"\n{Failures.HiddenAcl}." : ""),
            ErrorCode.InvalidAcl => "Check the ACL's schemes and ids. Another possible cause is the servers' "
                + "inheritAcls setting: it rejects an open ACL (the default) "
                + "if the parent has no restricted ACL to inherit. "
                + "In that case, specify a restricted ACL, "
                + "or first restrict the parent's ACL with setAcl. "
                + "With inheritAcls.refuseOpening, only the superuser may open a restricted ACL.",
            ErrorCode.NotEmpty => "Other clients may still need its children. ls lists them.",
            ErrorCode.BadVersion => "The znode has a different version: read it again, or omit the version.",
            ErrorCode.QuotaExceeded => "This write would exceed a hard quota. To see the limits, run listquota.",
            ErrorCode.ConnectionLoss when e.Message.Contains("the lookup of the name", StringComparison.Ordinal) =>
                "Check the names in --server, and this machine's name servers.",
            ErrorCode.ConnectionLoss =>
                "Check the addresses in --server. "
                + "Run quoll status to see whether the servers are running and have a quorum."
                + (client?.Options.Tls is null
                    ? " If their ports need TLS, add --client-configuration."
                    : " A server that rejects your certificate says why in its log."),
            ErrorCode.Unimplemented =>
                "This server does not support the request: it may be too old, or the feature is disabled. "
                + "TTL znodes need extendedTypesEnabled=true.",
            ErrorCode.ReconfigDisabled =>
                "The servers need reconfigEnabled=true. Alternatively, edit each server's configuration file, "
                + "and restart the servers one by one.",
            ErrorCode.ReconfigInProgress => "Run the command again when the current reconfiguration has finished.",
            ErrorCode.NewConfigNoQuorum => "Start the missing voters, and try again when they are in sync.",
            _ => null,
        };
        return todo is null ? what : $"{what}\n{todo}";
    }

    /// <summary>Ends with the line of Apache's shell, which scripts look for.</summary>
    public static string AsZkCli(ZooKeeperException e) => e switch
    {
        TransactionFailedException => Explain(e, null),
        { Path: null or "" } => Words(e) ?? $"{e.Message}\nKeeperErrorCode = {e.Error}",
        _ => Words(e) ?? $"{e.Message}\nKeeperErrorCode = {e.Error} for {e.Path}",
    };

    public static int ToExitCode(ZooKeeperException e) => e.Error switch
    {
        ErrorCode.ConnectionLoss or ErrorCode.SessionExpired or ErrorCode.OperationTimeout or ErrorCode.RequestTimeout => ExitCode.NoServer,
        _ => ExitCode.Refused,
    };

    // zkCli's text for an error, if it has one.
    private static string? Words(ZooKeeperException e) => e.Error switch
    {
        ErrorCode.NoNode => $"Node does not exist: {e.Path}",
        ErrorCode.NoChildrenForEphemerals => $"Ephemerals cannot have children: {e.Path}",
        ErrorCode.NodeExists => $"Node already exists: {e.Path}",
        ErrorCode.NotEmpty => $"Node not empty: {e.Path}",
        ErrorCode.NotReadOnly => $"Not a read-only call: {e.Path}",
        ErrorCode.InvalidAcl => $"Acl is not valid : {e.Path}",
        ErrorCode.NoAuth => $"Insufficient permission : {e.Path}",
        ErrorCode.BadArguments => $"Arguments are not valid : {e.Path}",
        ErrorCode.BadVersion => $"version No is not valid : {e.Path}",
        ErrorCode.Unimplemented => $"KeeperErrorCode = Unimplemented for {e.Path}",
        ErrorCode.ReconfigDisabled => "KeeperErrorCode = Reconfig is disabled",
        ErrorCode.QuotaExceeded => $"Quota has exceeded : {e.Path}",
        _ => null,
    };
}
