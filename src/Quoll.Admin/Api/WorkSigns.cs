using Quoll.Core.Tree;
using Quoll.Recipes.Partitioning;
using Quoll.Server.Status;

namespace Quoll.Admin.Api;

/// <summary>Recognizes jobs, queues, partition groups and services by their znodes. Runs on the peer's turn.</summary>
internal static class WorkSigns
{
    public const string Job = "job", Queue = "queue", Partitions = "partitions", Service = "service";

    private const int ChildrenTried = 3, MaxInstanceBytes = 16 * 1024;

    /// <summary>The kind of work at a znode that the caller may list; null if there is none.</summary>
    public static string? KindAt(DataTree tree, int node, NameGuard guard)
    {
        if (node == DataTree.Root)
            return null;
        if (tree.ChildCountOf(node) == 0)
            return HadInstances(tree, node) ? Service : null;
        if (IsQueue(tree, node))
            return Queue;

        // Other programs use these names, too. Data that the caller may not read must not decide.
        if (tree.Child(node, "record"u8) is > 0 and var record
            && (guard.MayList(record) ? IsRecord(tree.DataOf(record)) : tree.Child(node, "leader"u8) > 0))
        {
            return Job;
        }

        if (tree.Child(node, "assignment"u8) is > 0 and var assignment
            && (guard.MayList(assignment) ? IsAssignment(tree.DataOf(assignment)) : tree.Child(node, "members"u8) > 0))
        {
            return Partitions;
        }

        return HasInstance(tree, node, guard) ? Service : null;
    }

    /// <summary>The same for lists, in which dead letters belong to their queue.</summary>
    public static string? ListedAt(DataTree tree, int node, NameGuard guard) =>
        tree.NameOf(node).SequenceEqual("dead"u8) && IsQueue(tree, tree[node].Parent)
            ? null
            : KindAt(tree, node, guard);

    /// <summary>True for the parents of a queue's items, claims and records.</summary>
    public static bool HasItems(DataTree tree, int node) => tree.NameOf(node) is var name
        && (name.SequenceEqual("entries"u8) || name.SequenceEqual("taken"u8) || name.SequenceEqual("attempts"u8))
        && IsQueue(tree, tree[node].Parent);

    private static bool IsQueue(DataTree tree, int node) =>
        tree.Child(node, "entries"u8) > 0 && tree.Child(node, "taken"u8) > 0;

    private static bool HasInstance(DataTree tree, int node, NameGuard guard)
    {
        var child = tree.FirstChildOf(node);
        for (var tried = 0; child != 0 && tried < ChildrenTried; tried++, child = tree[child].NextSibling)
        {
            if (guard.MayList(child) && IsInstance(tree.DataOf(child)))
                return true;
        }

        return false;
    }

    // Without an instance, only its place and its kind show a service, until the server deletes the container.
    private static bool HadInstances(DataTree tree, int node) =>
        tree.NameOf(tree[node].Parent).SequenceEqual("services"u8)
        && tree.PersistedStatOf(node) is { EphemeralOwner: EphemeralOwner.Container, Cversion: > 0 };

    private static bool IsInstance(ReadOnlySpan<byte> data) =>
        data is [(byte)'{', ..] && data.Length <= MaxInstanceBytes && data.IndexOf("\"registrationTimeUTC\""u8) >= 0;

    private static bool IsRecord(ReadOnlySpan<byte> data) => data.IndexOf("\"quoll-job/"u8) >= 0;

    // Only the first line, the number of partitions, is parsed on the turn.
    private static bool IsAssignment(ReadOnlySpan<byte> data) =>
        data.IndexOf((byte)'\n') is > 0 and < 10 and var end && Assignment.Parse(data[..end]) is not null;
}
