using System.CommandLine;
using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary>Shows and applies a <see cref="RestorePlan"/> for a command. The plan goes to standard error.</summary>
internal static class Copying
{
    /// <summary>The value of <see cref="CountersOption"/> that ignores the source's counters.</summary>
    public const string Children = "children";

    private const int MaxUnaskedSteps = 1000;

    public static ValueTask CreateParentsAsync(ZooKeeperClient client, string path, CancellationToken stop) =>
        MissingParents.CreateAsync(client, path[..path.LastIndexOf('/')], stop);

    public static Option<string?> CountersOption() => ShellCommands.Value<string?>(
        "--counters",
        "How to number future sequential znodes at the destination: 'source' (the default) continues from the "
        + "source's counters, and 'children' continues after the highest copied child.",
        "source|children").AcceptOnlyFromAmong("source", Children);

    /// <summary>The <see cref="RestoreRules.Remedy"/> that names a command.</summary>
    public static string CompleteWith(string command) =>
        "To write the remaining znodes, first correct the error above. If it is a permission error, log in as the "
        + "superuser or as a user with the needed permissions. "
        + $"Then run this, adding your --server to each quoll command: {command}";

    /// <param name="invocation">The command.</param>
    /// <param name="pairs">The source and the present state.</param>
    /// <param name="rules">The user's choices.</param>
    /// <param name="root">A path whose missing parents the source does not have; null to create no parents.</param>
    /// <param name="confirm">Decides whether the plan that was shown is applied.</param>
    /// <returns>The number of znodes that were written.</returns>
    public static async Task<int> RunAsync(
        Invocation invocation, IAsyncEnumerable<ZnodePair> pairs, RestoreRules rules, string? root = null,
        Func<RestorePlan, bool>? confirm = null)
    {
        var (client, console) = (await invocation.ConnectAsync(), invocation.Console);
        console.Progress("planning the writes");
        rules = rules with { Logins = invocation.Shell.Logins };
        var plan = await RestorePlan.MakeAsync(client, pairs, rules, invocation.Stop);
        var parents = await MissingParentsAsync(client, root ?? "/", invocation.Stop);
        plan.Notices.AddRange(parents.Select(path => $"The missing parent {path} will be created, as by put."));

        // A script that copies gets only the lines that need attention.
        var isWhole = confirm is not null || console.IsTerminal;
        foreach (var line in isWhole ? plan.Lines : plan.Notices.Concat(plan.Counters.Warnings))
            console.Note(line);
        if (confirm is null && plan.Counters.Steps > MaxUnaskedSteps)
        {
            if (!rules.IgnoresSourceCounters)
                console.Note("New sequential znodes will continue the source's numbering. "
                    + "Advancing the sequence counters that far takes many extra writes. "
                    + "To continue after the highest-numbered child instead, use --counters children.");

            // A script may have a terminal too, as under ssh -t.
            if (console.IsTerminal && invocation.Shell.IsInteractive)
                invocation.Confirm(
                    $"Advance the sequence counters by creating and deleting {plan.Counters.Steps} temporary znodes?");
        }

        var (count, warned) = (0, plan.Counters.Warnings.Count);
        if (confirm?.Invoke(plan) != false)
        {
            if (parents.Count > 0)
                await CreateParentsAsync(client, root!, invocation.Stop);
            count = await plan.ApplyAsync(console.Note, done => console.Progress(done, "znodes written"));
        }

        foreach (var warning in plan.Counters.Warnings.Skip(warned).Concat(plan.KeptAcls.Warnings))
            console.Error(warning);
        if (plan.Counters.HasFailed && rules is { Kind: RestoreKind.Import, IgnoresSourceCounters: false })
            console.Note("All znodes were written. To accept repeated sequence numbers, add --counters children.");
        if (plan.HasFailed)
            invocation.ExitCode = ExitCode.Refused;
        return count;
    }

    /// <summary>The missing znodes above a path, from its parent upwards.</summary>
    public static async Task<List<string>> MissingParentsAsync(
        ZooKeeperClient client, string path, CancellationToken stop)
    {
        var missing = new List<string>();
        while ((path = ZnodePath.ParentOf(path)) != "/" && await FindAsync(client, path, stop) is null)
            missing.Add(path);
        return missing;
    }

    /// <summary>Reads the stat and the ACL of a znode, as far as permitted; null if it does not exist.</summary>
    public static async Task<LiveZnode?> FindAsync(ZooKeeperClient client, string path, CancellationToken stop)
    {
        try
        {
            var acl = await client.GetAclAsync(path, stop);
            return new LiveZnode(acl.Stat, acl.Entries, HasOtherData: true);
        }
        catch (NoNodeException)
        {
            return null;
        }
        catch (NoAuthException)
        {
            return new LiveZnode(null, null, HasOtherData: true);   // the user may still have permission to write
        }
    }
}
