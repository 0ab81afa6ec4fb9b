using System.Text;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Server.Status;
using Quoll.Tools.Findings;

namespace Quoll.Admin.Api;

/// <summary>Warns of single znodes. The tree keeps track of them as it changes, so no check walks it.</summary>
internal static class TreeFindings
{
    private const int MaxNamed = 5;

    /// <param name="about">The server, on the peer's turn.</param>
    /// <param name="identities">The caller's; null if the findings must name no znode.</param>
    public static Finding[] Of(Introspection about, ProvedIdentity[]? identities)
    {
        var guard = identities is null ? null : new NameGuard(about, identities);
        return [.. OfCounters(about.Tree.Counters, guard), .. OfLists(about.Tree, guard)];
    }

    private static IEnumerable<Finding> OfCounters(ZnodeCounters counters, NameGuard? guard)
    {
        var more = counters.Count > MaxNamed ? $" In all, {counters.Count} znode counters are close to overflow." : "";
        return counters.Worst(MaxNamed).Select(counter => Finding.Warn(FindingKind.ZnodeCounter,
            $"{NameOf(counter.Path, guard)} has {counter.Left} {counter.Name} left. "
            + $"When they run out, {counter.Consequence}.",
            $"Stop the clients that use the znode, then delete it and create it again.{more}"));
    }

    private static IEnumerable<Finding> OfLists(DataTree tree, NameGuard? guard)
    {
        var parents = tree.Lists.Oversized;
        var more = parents.Count > MaxNamed ? $" In all, {parents.Count} znodes have such a list." : "";
        return
            from node in parents.OrderByDescending(tree.Lists.SizeOf).Take(MaxNamed)
            let path = node == DataTree.Root ? "/" : Encoding.UTF8.GetString(tree.PathOf(node))
            select Finding.Warn(FindingKind.ManyChildren,
                $"{NameOf(path, guard)} has {tree.ChildCountOf(node)} children, and their list has "
                + $"{tree.Lists.SizeOf(node)} bytes. Java's client cannot read it by default.",
                $"Delete old children with quoll find --delete, or raise jute.maxbuffer in the clients.{more}");
    }

    private static string NameOf(string path, NameGuard? guard) => guard?.Cut(path) ?? "A znode (path hidden from you)";
}
