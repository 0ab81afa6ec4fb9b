using Quoll.Cli;
using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Tests.Cli;

public sealed class ReadAheadTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, 8)]
    [InlineData(true, 40)]
    public async Task A_thousand_jobs_take_few_round_trips(bool withData, int most)
    {
        var tree = new Tree(Enumerable.Range(0, 1000)
            .SelectMany(job => (string[])[$"/jobs/{job}/leader/a", $"/jobs/{job}/leader/b", $"/jobs/{job}/record"]));

        var walked = await tree.WalkAsync(Subtree.BudgetOf(withData ? SubtreeParts.Data : SubtreeParts.None));

        Assert.Equal(tree.InOrder(), walked);
        Assert.Equal(walked.Count, tree.Requests);
        Assert.InRange(tree.RoundTrips, 5, most);
    }

    [Fact]
    public async Task A_wide_parent_that_comes_later_does_not_take_the_budget_from_a_deep_one()
    {
        var tree = new Tree(Enumerable.Range(0, 5000)
            .SelectMany(leaf => (string[])[$"/a/a/a/a/a/a/a/a/a/{leaf}", $"/b/{leaf}"]));

        await tree.WalkAsync(budget: 1024);

        Assert.InRange(tree.RoundTrips, 11, 70);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(100)]
    public async Task Any_tree_comes_in_order_within_one_budget_and_without_deleted_znodes(int budget)
    {
        var (random, paths) = (new Random(budget), new List<string> { "/0" });
        for (var name = 1; name < 3000; name++)
            paths.Add($"{paths[random.Next(2) == 0 ? random.Next(name) : random.Next(name) / 20]}/{name}");
        var tree = new Tree(paths) { Deleted = [.. paths.Skip(200).Where(_ => random.Next(10) == 0)] };

        var walked = await tree.WalkAsync(budget);

        Assert.Equal(tree.InOrder(), walked);
        Assert.InRange(tree.MostAhead, budget / 2, budget + 1);
    }

    [Fact]
    public async Task A_refusal_is_thrown_after_the_znodes_before_it()
    {
        var tree = new Tree(["/a/b/c", "/d/e"]) { Refused = "/d" };

        await Assert.ThrowsAsync<NoAuthException>(() => tree.WalkAsync(budget: 100));

        Assert.Equal(["/", "/a", "/a/b", "/a/b/c"], tree.Walked);
    }

    /// <summary>A server that answers all requests so far whenever the walk waits for one: a round trip.</summary>
    private sealed class Tree(IEnumerable<string> leaves)
    {
        private readonly ILookup<string, string> _children = leaves.SelectMany(WithAncestors).Distinct()
            .Order(StringComparer.Ordinal).ToLookup(path => path[..Math.Max(1, path.LastIndexOf('/'))]);

        private int _answered;
        private int _gone;

        public HashSet<string> Deleted { get; init; } = [];

        public string? Refused { get; init; }

        public List<string> Walked { get; } = [];

        public int Requests { get; private set; }

        public int RoundTrips { get; private set; }

        /// <summary>The most znodes that were requested, and neither returned nor found to be deleted.</summary>
        public int MostAhead { get; private set; }

        public IEnumerable<string> InOrder(string path = "/") =>
            Deleted.Contains(path) ? [] : _children[path].SelectMany(InOrder).Prepend(path);

        public async Task<List<string>> WalkAsync(int budget)
        {
            var walk = new ReadAhead(Request, parent => parent.Children, budget).WalkAsync("/");
            await foreach (var visited in walk.WithCancellation(Token))
                Walked.Add(visited.Path);
            return Walked;
        }

        private static IEnumerable<string> WithAncestors(string path) =>
            path.Length == 0 ? [] : WithAncestors(path[..path.LastIndexOf('/')]).Append(path);

        private Requested Request(string path)
        {
            var number = ++Requests;
            MostAhead = Math.Max(MostAhead, Requests - Walked.Count - _gone);
            return new Requested(depth => Answer(number, path, depth));
        }

        private Visited? Answer(int number, string path, int depth)
        {
            if (number > _answered)
                (_answered, RoundTrips) = (Requests, RoundTrips + 1);
            if (path == Refused)
                throw new NoAuthException(ErrorCode.NoAuth, path, "Refused.");
            if (!Deleted.Contains(path))
                return new Visited(path, depth, default, [.. _children[path].Select(child => child.Split('/')[^1])]);
            _gone++;
            return null;
        }
    }

    private sealed class Requested(Func<int, Visited?> answer) : IRequestedZnode
    {
        public ValueTask<Visited?> EndAsync(int depth) => new(answer(depth));
    }
}
