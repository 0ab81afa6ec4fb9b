using System.Runtime.ExceptionServices;
using Quoll.Client;

namespace Quoll.Cli;

/// <summary>A znode whose requests have been sent.</summary>
internal interface IRequestedZnode
{
    /// <summary>Waits for the replies. Returns null if the znode no longer exists.</summary>
    ValueTask<Visited?> EndAsync(int depth);
}

/// <summary>
/// Walks a subtree, each parent before its children, and requests znodes long before it reaches them. Each level is
/// read as one stream, across parents. So the round trips grow with the depth, and not with the number of parents.
/// </summary>
/// <param name="request">Sends the requests for a path.</param>
/// <param name="childrenOf">Chooses a znode's children, and their order, before the caller has seen the znode.</param>
/// <param name="budget">The most znodes that are requested ahead of the next one, on all levels together.</param>
internal sealed class ReadAhead(Func<string, IRequestedZnode> request, Func<Visited, string[]> childrenOf, int budget)
{
    /// <summary>A level takes this part of the budget that the others leave, so that new levels find room.</summary>
    private const int Share = 4;

    private readonly List<Level> _levels = [new()];

    // In the order of the requests, which is also that of the replies.
    private readonly Queue<Entry> _unanswered = new();
    private int _held;

    /// <summary>Walks once. Returns nothing if the root does not exist.</summary>
    public async IAsyncEnumerable<Visited> WalkAsync(string root)
    {
        _levels[0].Add([root]);
        _levels[0].SiblingsLeft = 1;
        for (var depth = 0; depth >= 0;)
        {
            if (_levels[depth].SiblingsLeft-- == 0)
            {
                depth--;
                continue;
            }

            var entry = await TakeAsync(depth);
            if (entry.Znode is { } znode)
                yield return znode;
            if (entry.Children > 0)
                _levels[++depth].SiblingsLeft = entry.Children;
        }
    }

    private async ValueTask<Entry> TakeAsync(int depth)
    {
        var level = _levels[depth];
        if (level.Requested.Count == 0)
            Request(depth);
        Fill(depth);
        while (!level.Requested.Peek().IsAnswered)
            await ReceiveAsync(_unanswered.Dequeue());
        var entry = level.Requested.Dequeue();
        _held--;
        entry.Failure?.Throw();
        return entry;
    }

    private void Fill(int depth)
    {
        var level = _levels[depth];
        while (level.HasUnrequested && Share * level.Requested.Count < budget - (_held - level.Requested.Count))
            Request(depth);
    }

    private void Request(int depth)
    {
        var entry = new Entry(request(_levels[depth].NextPath()), depth);
        _levels[depth].Requested.Enqueue(entry);
        _unanswered.Enqueue(entry);
        _held++;
    }

    private async ValueTask ReceiveAsync(Entry entry)
    {
        try
        {
            entry.Znode = await entry.Requests.EndAsync(entry.Depth);
        }
        catch (ZooKeeperException e)
        {
            // The caller first gets the znodes that come before this one.
            entry.Failure = ExceptionDispatchInfo.Capture(e);
        }

        entry.IsAnswered = true;
        if (entry.Znode is not { } parent || childrenOf(parent) is not [_, ..] names)
            return;
        entry.Children = names.Length;
        if (_levels.Count == entry.Depth + 1)
            _levels.Add(new Level());
        _levels[entry.Depth + 1].Add(PathsOf(parent.Path, names));
        Fill(entry.Depth + 1);
    }

    private static IEnumerable<string> PathsOf(string parent, string[] names) =>
        names.Select(name => Subtree.Join(parent, name));

    /// <summary>The known znodes of one depth that the walk has not reached, in the order of the walk.</summary>
    private sealed class Level
    {
        // For each parent, an enumerator that stands at the next path to request.
        private readonly Queue<IEnumerator<string>> _unrequested = new();

        public Queue<Entry> Requested { get; } = new();

        /// <summary>How many of these znodes are children of the parent that the walk is in.</summary>
        public int SiblingsLeft { get; set; }

        public bool HasUnrequested => _unrequested.Count > 0;

        public void Add(IEnumerable<string> siblings)
        {
            var paths = siblings.GetEnumerator();
            if (paths.MoveNext())
                _unrequested.Enqueue(paths);
        }

        public string NextPath()
        {
            var path = _unrequested.Peek().Current;
            if (!_unrequested.Peek().MoveNext())
                _unrequested.Dequeue().Dispose();
            return path;
        }
    }

    private sealed class Entry(IRequestedZnode requests, int depth)
    {
        public IRequestedZnode Requests => requests;

        public int Depth => depth;

        public bool IsAnswered { get; set; }

        /// <summary>Null until the answer, and if the znode no longer exists or could not be read.</summary>
        public Visited? Znode { get; set; }

        public ExceptionDispatchInfo? Failure { get; set; }

        /// <summary>The number of children that the walk visits.</summary>
        public int Children { get; set; }
    }
}
