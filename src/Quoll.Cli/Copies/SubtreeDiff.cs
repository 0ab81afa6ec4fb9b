namespace Quoll.Cli;

/// <summary>A znode that is not the same in two subtrees, or only in one of them.</summary>
/// <param name="Left">The left znode; null if there is none.</param>
/// <param name="Right">The right znode; null if there is none.</param>
/// <param name="What">The differences, if both exist.</param>
internal sealed record Difference(Visited? Left, Visited? Right, string What)
{
    /// <summary>- only in the left subtree, + only in the right subtree, ~ different in both.</summary>
    public char Sign => Right is null ? '-' : Left is null ? '+' : '~';
}

/// <summary>Compares two subtrees. Both are read once, side by side.</summary>
internal static class SubtreeDiff
{
    /// <summary>Returns the differences. Both subtrees must come parents first, and siblings in the order of their names.</summary>
    public static async IAsyncEnumerable<Difference> CompareAsync(
        (IAsyncEnumerable<Visited> Znodes, string Root) left, (IAsyncEnumerable<Visited> Znodes, string Root) right)
    {
        await foreach (var (one, two) in PairAsync(left, right))
        {
            if (one is null || two is null)
                yield return new Difference(one, two, "");
            else if (Describe(one, two) is { Length: > 0 } what)
                yield return new Difference(one, two, what);
        }
    }

    /// <summary>Returns each znode with the one at the same place in the other subtree, if there is one.</summary>
    public static async IAsyncEnumerable<(Visited? Left, Visited? Right)> PairAsync(
        (IAsyncEnumerable<Visited> Znodes, string Root) left, (IAsyncEnumerable<Visited> Znodes, string Root) right)
    {
        await using var mine = left.Znodes.GetAsyncEnumerator();
        await using var yours = right.Znodes.GetAsyncEnumerator();
        var (one, two) = (await mine.MoveNextAsync() ? mine.Current : null, await yours.MoveNextAsync() ? yours.Current : null);
        while (one is not null || two is not null)
        {
            var order = one is null ? 1 : two is null ? -1 : Compare(Below(one, left.Root), Below(two, right.Root));
            yield return (order <= 0 ? one : null, order >= 0 ? two : null);
            if (order <= 0)
                one = await mine.MoveNextAsync() ? mine.Current : null;
            if (order >= 0)
                two = await yours.MoveNextAsync() ? yours.Current : null;
        }
    }

    private static string[] Below(Visited visited, string root) =>
        Subtree.Below(root, visited.Path).Split('/', StringSplitOptions.RemoveEmptyEntries);

    // Compares in the order of the walk: parents before their children, siblings by name.
    private static int Compare(string[] one, string[] two)
    {
        for (var i = 0; i < Math.Min(one.Length, two.Length); i++)
        {
            if (string.CompareOrdinal(one[i], two[i]) is var order and not 0)
                return order;
        }

        return one.Length.CompareTo(two.Length);
    }

    private static string Describe(Visited one, Visited two)
    {
        var found = new List<string>();
        if (!one.Data.AsSpan().SequenceEqual(two.Data))
            found.Add($"data ({one.Data.Length} and {two.Data.Length} bytes)");
        if (!one.Acl.SequenceEqual(two.Acl))
            found.Add("ACL");
        if (one.IsEphemeral != two.IsEphemeral)
            found.Add("one is ephemeral");
        return string.Join(", ", found);
    }
}
