using System.Text;
using Quoll.Core;
using Quoll.Core.Tree;

namespace Quoll.Benchmarks;

/// <summary>Compares the live heap of a tree after churn with that of a new tree with the same znodes.</summary>
internal static class TreeChurn
{
    private const double Megabyte = 1024 * 1024;
    private static readonly byte[] Data = new byte[4096];

    /// <summary>Returns 1 if a tree takes more than 1.5 times the memory of the new one, plus 16 MB.</summary>
    public static int Run()
    {
        Load[] loads =
        [
            new("a million znodes, unchanged", 1_000_000, 100, Rounds: 0, Drift: 0, PercentDeleted: 0),
            new("20% of them deleted", 1_000_000, 100, Rounds: 1, Drift: 0, PercentDeleted: 20),
            new("95% of them deleted", 1_000_000, 100, Rounds: 1, Drift: 0, PercentDeleted: 95),
            new("values grow", 20_000, 0, Rounds: 25, Drift: 64, PercentDeleted: 0),
            new("values shrink", 40_000, 2000, Rounds: 7, Drift: -16, PercentDeleted: 0),
        ];
        Console.WriteLine("| load | after churn | new | ratio |\n|---|--:|--:|--:|");
        var hasFailed = false;
        foreach (var load in loads)
            hasFailed |= !Measure(load);
        return hasFailed ? 1 : 0;
    }

    private static bool Measure(Load load)
    {
        var before = LiveMegabytes();
        var tree = Churn(load);
        var churned = LiveMegabytes() - before;
        var copy = new DataTree(new PeerOptions());
        for (var node = tree.FirstChildOf(DataTree.Root); node != 0; node = tree[node].NextSibling)
            Add(copy, tree.PathOf(node), tree[node].DataLength);
        var fresh = LiveMegabytes() - before - churned;
        GC.KeepAlive(tree);
        GC.KeepAlive(copy);
        Console.WriteLine($"| {load.Name} | {churned:f1} MB | {fresh:f1} MB | {churned / fresh:f2} |");
        return churned <= (1.5 * fresh) + 16;
    }

    // In each round, 2% of the znodes stop changing.
    private static DataTree Churn(Load load)
    {
        var (tree, prng, active) = (new DataTree(new PeerOptions()), new Prng(1), new List<int>());
        for (var i = 0; i < load.Count; i++)
            active.Add(Add(tree, Encoding.UTF8.GetBytes($"/n{i:d8}"), load.Length));
        for (var round = 1; round <= load.Rounds; round++)
        {
            var data = Data.AsSpan(0, load.Length + (round * load.Drift));
            foreach (var node in active)
            {
                if (prng.Below(100) < load.PercentDeleted)
                    tree.Remove(node, tree.PathOf(node));
                else
                    tree.SetData(node, tree.PathOf(node), data, dataIsNull: false, round, 0, 0);
            }

            active.RemoveAll(node => !tree.InUse(node) || prng.Below(100) < 2);
        }

        return tree;
    }

    private static int Add(DataTree tree, ReadOnlySpan<byte> path, int length) =>
        tree.Add(DataTree.Root, path, Data.AsSpan(0, length), dataIsNull: false, AclTable.OpenToAll, default);

    private static double LiveMegabytes() => GC.GetTotalMemory(forceFullCollection: true) / Megabyte;

    private sealed record Load(string Name, int Count, int Length, int Rounds, int Drift, int PercentDeleted);
}
