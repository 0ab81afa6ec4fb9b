using System.Text;
using Microsoft.AspNetCore.Http;
using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Server.Status;

namespace Quoll.Admin.Api;

/// <summary>Answers the questions that need a walk through a subtree: its sizes, and searches.</summary>
internal sealed class TreeQuestions(ZnodeReader znodes) : IDisposable
{
    private const int Steps = 1000;

    /// <summary>One walk at a time bounds their memory, and their share of the turn.</summary>
    private readonly SemaphoreSlim _walking = new(1);

    private delegate void Visitor(DataTree tree, int node, int depth, WalkedSize size, NameGuard guard);

    public void Dispose() => _walking.Dispose();

    public async Task<SizesAnswer> MeasureAsync(ApiRequest asked, int limit)
    {
        var children = new Best<SubtreeSize, long>(limit);
        var largest = new Dictionary<int, (string Path, long Bytes)>();   // in the current child, at each depth
        var total = default(WalkedSize);
        var withheld = await WalkAsync(asked, (tree, node, depth, size, _) =>
        {
            if (depth == 0)
                total = size;
            else if (depth == 1)
                AddChild(tree, node, size);
            else if (size.Bytes > largest.GetValueOrDefault(depth).Bytes)
                largest[depth] = (PathOf(tree, node), size.Bytes);
        });
        return total.Znodes > 0
            ? new(asked.Path, total.Znodes, total.Bytes, withheld, children.Offered > limit, children.InOrder())
            : throw ApiException.NoNode(asked.Path);

        void AddChild(DataTree tree, int node, WalkedSize size)
        {
            if (children.Offer(size.Bytes))
                children.Add(new(PathOf(tree, node), size.Znodes, size.Bytes, MostOf(size.Bytes)), size.Bytes);
            largest.Clear();
        }

        string? MostOf(long bytes) =>
            largest.Values.Where(each => 2 * each.Bytes > bytes).Select(each => each.Path).MaxBy(path => path.Length);
    }

    /// <summary>Short names come first, because they match best; then those near the top.</summary>
    public async Task<SearchAnswer> SearchAsync(ApiRequest asked, int limit)
    {
        if (asked.Query["name"].ToString().TrimEnd('/') is not { Length: > 0 } wanted)
            throw ApiException.BadRequest("name: expected a part of a znode's name.");
        var last = wanted[(wanted.LastIndexOf('/') + 1)..];
        var found = new Best<string, (int, int)>(limit);
        var work = new List<FoundWork>();
        var letters = Array.Empty<char>();
        var withheld = await WalkAsync(asked, (tree, node, depth, _, guard) =>
        {
            if (letters.Length < tree[node].NameLength)
                letters = new char[2 * tree[node].NameLength];
            var name = letters.AsSpan(0, Encoding.UTF8.GetChars(tree.NameOf(node), letters));
            var rank = (-name.Length, -depth);
            if (!name.Contains(last, StringComparison.OrdinalIgnoreCase))
                return;
            if (last != wanted && !PathOf(tree, node).Contains(wanted, StringComparison.OrdinalIgnoreCase))
                return;
            if (found.Offer(rank))
                found.Add(PathOf(tree, node), rank);
            if (work.Count < limit && WorkSigns.ListedAt(tree, node, guard) is { } kind)
                work.Add(new(PathOf(tree, node), kind));
        });
        return new SearchAnswer(found.Offered, found.Offered > limit, withheld, found.InOrder(), work);
    }

    /// <summary>Finds work up to the limit. Services have a limit of their own, so that they hide no job.</summary>
    public async Task<(List<FoundWork> Found, bool More, int Withheld)> FindWorkAsync(ApiRequest asked, int limit)
    {
        List<FoundWork> found = [], services = [];
        var withheld = await WalkAsync(asked, (tree, node, _, _, guard) =>
        {
            var kind = WorkSigns.ListedAt(tree, node, guard);
            var list = kind == WorkSigns.Service ? services : found;
            if (kind is not null && list.Count <= limit)
                list.Add(new(PathOf(tree, node), kind));
        }, (tree, node) => found.Count <= limit && !WorkSigns.HasItems(tree, node));
        var isCut = Math.Max(found.Count, services.Count) > limit;
        return ([.. found.Take(limit), .. services.Take(limit)], isCut, withheld);
    }

    private static string PathOf(DataTree tree, int node) => Encoding.UTF8.GetString(tree.PathOf(node));

    // Returns the number of znodes that the caller may not read.
    private async Task<int> WalkAsync(ApiRequest asked, Visitor visit, Func<DataTree, int, bool>? enters = null)
    {
        await _walking.WaitAsync(asked.Left);
        try
        {
            var walk = await znodes.AskAsync(about =>
            {
                var (tree, top) = ZnodeReader.Find(about, asked.Path, Permissions.Read, asked.Identities);
                return new SlicedWalk(tree, top, about.LastProcessed.Value) { Enters = enters };
            });
            while (await ContinueAsync(walk, asked, visit))
                await Task.Delay(1, asked.Left);
            return walk.Withheld;
        }
        finally
        {
            _walking.Release();
        }
    }

    private Task<bool> ContinueAsync(SlicedWalk walk, ApiRequest asked, Visitor visit) => znodes.AskAsync(about =>
    {
        if (about.Tree != walk.Tree)
        {
            throw new ApiException(
                StatusCodes.Status503ServiceUnavailable, "no-quorum",
                "The scan of the znodes was interrupted, because the server reloaded its data. Try again.");
        }

        var guard = new NameGuard(about, asked.Identities);
        return walk.Continue(Steps, guard.MayList, (node, depth, size) => visit(walk.Tree, node, depth, size, guard));
    });

    /// <summary>Keeps the items of the highest ranks.</summary>
    private sealed class Best<T, TRank>(int limit)
        where TRank : IComparable<TRank>
    {
        private readonly PriorityQueue<T, TRank> _kept = new();

        public int Offered { get; private set; }

        /// <summary>Counts an item. Returns true if it is worth creating and adding.</summary>
        public bool Offer(TRank rank) =>
            ++Offered <= limit || (_kept.TryPeek(out _, out var lowest) && rank.CompareTo(lowest) > 0);

        public void Add(T item, TRank rank)
        {
            _kept.Enqueue(item, rank);
            if (_kept.Count > limit)
                _kept.Dequeue();
        }

        public T[] InOrder() =>
            [.. _kept.UnorderedItems.OrderByDescending(each => each.Priority).Select(each => each.Element)];
    }
}
