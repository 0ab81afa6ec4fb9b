using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Recipes;
using Quoll.Recipes.Partitioning;
using static Quoll.Cli.WorkerText;

namespace Quoll.Cli;

/// <summary><c>partitions</c>: shows a partition group. Exits with 1 if it needs attention.</summary>
internal static class PartitionsCommand
{
    private static readonly string[] GroupHeads = ["group", " partitions", " members", "unowned", "failing", "stuck"];
    private static readonly string[] MemberHeads = ["member", "session", " count", "partitions"];

    public static Command Create(ShellContext shell)
    {
        const string Help = "Show the members of a partition group, and its unowned, failing and stuck partitions.\n"
            + "quoll partitions /accounts";
        var argument = ShellCommands.Path(shell);
        return shell.Define("partitions", Help, async invocation =>
        {
            var (client, path) = (await invocation.ConnectAsync(), invocation.Get(argument));
            await client.SyncAsync(path, invocation.Stop);
            var status = await PartitionStatus.ReadAsync(client, path, invocation.Stop);
            if (status.Count == 0)
                throw new ShellException($"{path}: There is no partition group at this path.");
            invocation.Show(() => ToText(path, status), () => ToJson(path, status));
            Alert(invocation, path, status.Reasons);
        }, argument);
    }

    internal static string ToText(string path, PartitionStatus status)
    {
        string[] figures =
        [
            path, $"{status.Count}", $"{status.Owners.Count}", Ranges(status.Unowned), Ranges(status.Failing),
            Ranges(status.Stuck),
        ];
        return Paragraphs(Table(GroupHeads, [figures]), Table(MemberHeads, [.. status.Owners.Select(ToRow)]));
    }

    private static string[] ToRow(PartitionOwner owner) =>
        [Cell(owner.Id), $"0x{owner.SessionId:x}", $"{owner.Partitions.Count}", Ranges(owner.Partitions)];

    private static string Ranges(IReadOnlyList<int> partitions) => Cell(PartitionRanges.Abridge(partitions));

    private static JsonObject ToJson(string path, PartitionStatus status) => new()
    {
        ["path"] = path,
        ["count"] = status.Count,
        ["unowned"] = Numbers(status.Unowned),
        ["failing"] = Numbers(status.Failing),
        ["stuck"] = Numbers(status.Stuck),
        ["lastError"] = status.LastError,
        ["alerts"] = JsonAnswer.Array(status.Alerts),
        ["owners"] = JsonAnswer.Array(status.Owners, owner => new JsonObject
        {
            ["id"] = owner.Id,
            ["session"] = $"0x{owner.SessionId:x}",
            ["partitions"] = Numbers(owner.Partitions),
        }),
    };

    private static JsonArray Numbers(IReadOnlyList<int> partitions) => JsonAnswer.Array(partitions, number => number);
}
