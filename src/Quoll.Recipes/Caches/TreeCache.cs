using System.Runtime.CompilerServices;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes.Caches;
using Quoll.Recipes.Requests;
using Quoll.Recipes.Watching;

namespace Quoll.Recipes;

/// <summary>A local cache of a znode and its descendants, kept up to date by watches.</summary>
/// <remarks>
/// <para>The cache starts reading when it is created, and continues over lost connections and ended sessions until the cache or its client
/// is disposed of. The znode need not exist. A recursive watch reports which znodes changed, and the cache reads these again. If events may
/// have been missed, the cache reads everything again and reports the differences. Until then, <see cref="IsFresh"/> is false.</para>
/// <para>Each change costs one read; several changes of a znode in quick succession may share one. Before it reads
/// more than four znodes, the cache asks for their sizes, so that the replies do not delay the client's pings on a
/// narrow link. The cache leaves out znodes that the client may not read, and their descendants.
/// A changed ACL fires no watch, so the cache may not reflect it before the next reconnect.</para>
/// </remarks>
public sealed class TreeCache : IAsyncDisposable
{
    private const string ConfigPath = "/zookeeper/config";

    private readonly ZooKeeperClient _client;
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource<bool> _ready;
    private readonly Lock _gate = new();
    private readonly List<TreeFeed> _feeds = [];
    private readonly TreeInbox _inbox;
    private readonly TreeReader _reader;
    private readonly Task _running;
    private readonly Latest<TreeSnapshot?> _latest;
    private volatile TreeSnapshot _snapshot;
    private volatile StateChange? _loadedIn;
    private volatile Exception? _end;
    private volatile Exception? _failure;
    private bool _isFresh;
    private volatile bool _hasStream;
    private volatile bool _isRefused;
    private int _lateUpdates;
    private int _recoveries;

    /// <param name="client">The client that reads the znodes.</param>
    /// <param name="path">The path of the topmost znode.</param>
    /// <param name="options">The options for the cache's content and reads.</param>
    public TreeCache(ZooKeeperClient client, string path, TreeCacheOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        ZnodePaths.Validate(path);
        options ??= new TreeCacheOptions();
        options.Validate();
        (_client, Path) = (client, path);
        _inbox = new TreeInbox(options.MaxPendingChanges, client.NewPromise<bool>);
        (_ready, _latest) = (client.NewPromise<bool>(), new Latest<TreeSnapshot?>(null, client.NewPromise<bool>));
        _reader = new TreeReader(client, path, options with { Filter = Guard(options.Filter) }, _inbox)
        {
            SetsWatches = !options.UsesRecursiveWatch || options.WatchesEachToo,
        };
        _hasStream = options.UsesRecursiveWatch;
        _snapshot = new TreeSnapshot(path, null, 0);
        _running = Background.Begin(
            () => Task.WhenAll(EndWithAsync(FollowAsync), EndWithAsync(ReadAsync), EndWithAsync(MindFreshnessAsync)));
    }

    /// <summary>The path of the topmost znode.</summary>
    public string Path { get; }

    /// <summary>
    /// Completes when the cache has read everything for the first time, even if the znode does not exist. Fails if the server refuses to
    /// let the client read the topmost znode, or if the cache or its client is disposed of.
    /// </summary>
    public Task Ready => _ready.Task;

    /// <summary>The current content; empty before <see cref="Ready"/>.</summary>
    public TreeSnapshot Snapshot => _snapshot;

    /// <summary>
    /// True if the cache has read everything and a connected server reports changes. If false, the content may be out of date.
    /// </summary>
    public bool IsFresh =>
        _loadedIn is { State: ConnectionState.Connected } && ReferenceEquals(_loadedIn, _client.State) && !_inbox.IsAll && _end is null;

    /// <summary>True if the cache is not fresh, and only waits for a connection or for its reads.</summary>
    internal bool IsCatchingUp => !IsFresh && !_isRefused && _end is null;

    /// <summary>The number of snapshots that were read while the cache was not fresh, including the first.</summary>
    internal int LateUpdates => Volatile.Read(ref _lateUpdates);

    /// <summary>The number of times that the cache has read everything, or all that it had missed.</summary>
    internal int Recoveries => Volatile.Read(ref _recoveries);

    /// <summary>
    /// Returns the existing znodes as <see cref="TreeChangeKind.Added"/>, and then each change, relative to what this reader has received.
    /// A slow reader receives the net effect of several changes. <see cref="TreeChangeKind.Fresh"/> and <see cref="TreeChangeKind.Stale"/>
    /// report whether the cache is up to date; the first Fresh follows the existing znodes. The stream ends when the cache or its client is
    /// disposed of.
    /// </summary>
    public async IAsyncEnumerable<TreeChange> ObserveAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var feed = Begin();
        try
        {
            while (await feed.TakeAsync(cancellationToken).ConfigureAwait(false) is { } changes)
            {
                foreach (var change in changes)
                    yield return change;
            }
        }
        finally
        {
            Remove(feed);
        }

        if (_failure is not null)
            throw _failure;
    }

    /// <summary>
    /// Returns the whole content when the cache has read everything for the first time, and again after each change. A slow reader receives
    /// only the latest. The stream ends when the cache or its client is disposed of.
    /// </summary>
    public async IAsyncEnumerable<TreeSnapshot> ObserveSnapshotsAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var snapshot in _latest.ObserveAsync(cancellationToken).ConfigureAwait(false))
        {
            if (snapshot is not null)
                yield return snapshot;
        }
    }

    /// <summary>Stops reading, removes the watches, and ends the streams.</summary>
    public async ValueTask DisposeAsync()
    {
        End(new ObjectDisposedException(nameof(TreeCache)));
        await _running.ConfigureAwait(false);
        _reader.Forget();
    }

    private TreeFeed Begin()
    {
        var feed = new TreeFeed(Path, _client.NewPromise<bool>);
        lock (_gate)
        {
            var everything = new TreeEdit(Path, null);
            everything.Put(Path, _snapshot.Root);
            feed.Offer(everything.Changes, _isFresh);
            if (_end is null)
                _feeds.Add(feed);
            else
                feed.End();
        }

        return feed;
    }

    private void Remove(TreeFeed feed)
    {
        lock (_gate)
            _feeds.Remove(feed);
    }

    private async Task EndWithAsync(Func<Task> loop)
    {
        try
        {
            await loop().ConfigureAwait(false);
        }
#pragma warning disable CA1031 // The cache's readers receive the exception.
        catch (Exception e)
#pragma warning restore CA1031
        {
            End(e);
        }
    }

    // A filter's exception may have the type of one that the cache expects from its client.
    private Func<string, bool>? Guard(Func<string, bool>? filter) => filter is null ? null : path =>
    {
        try
        {
            return filter(path);
        }
        catch (Exception e)
        {
            End(e, isFailure: true);
            throw;
        }
    };

    private void End(Exception reason) => End(reason, isFailure: reason is not ObjectDisposedException);

    private void End(Exception reason, bool isFailure)
    {
        lock (_gate)
        {
            if (_end is not null)
                return;
            _failure = isFailure ? reason : null;
            _end = reason;
            _feeds.ForEach(feed => feed.End());
        }

        _ready.TryFail(reason);
        _latest.End(_failure);
        _stop.Cancel();
        Publish(null, null);
    }

    // Collects the paths to read, and never waits for the reads, so that the stream's buffer does not overflow.
    private async Task FollowAsync()
    {
        if (await SubscribeAsync().ConfigureAwait(false) is not { } events)
        {
            (_reader.SetsWatches, _hasStream) = (true, false);
            _inbox.AddAll();
            return;
        }

        await using var ending = ((IAsyncDisposable)events).ConfigureAwait(false);
        events.ReportsResumes = true;
        await foreach (var change in events.WithCancellation(_stop.Token).ConfigureAwait(false))
        {
            if (change.Kind == WatchEventKind.Resumed)
            {
                OnResumed(events, change.Zxid);
                continue;
            }

            if (change.Kind != WatchEventKind.Resync)
            {
                if (_reader.Keeps(change.Path))
                    _inbox.Add(change.Path);
                continue;
            }

            _inbox.AddAll();
            Publish(null, null);
        }

        End(new ObjectDisposedException(nameof(ZooKeeperClient)));
    }

    private void OnResumed(WatchSubscription events, long zxid)
    {
        // Each server writes this znode by itself, without an event.
        if (Path == "/" && Snapshot.Find(ConfigPath) is not null)
            _inbox.Add(ConfigPath);

        // Read the state first: if it is that of a later connection, the stream has not resumed there at this zxid.
        var state = _client.State;
        if (events.ResumedAt == zxid)
            _inbox.OnResumed(state);
    }

    private async ValueTask<WatchSubscription?> SubscribeAsync()
    {
        if (!_hasStream)
            return null;
        try
        {
            return await _client.RetryForever(_stop.Token).WatchTreeAsync(Path).ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (e.Error == ErrorCode.Unimplemented)
        {
            return null;
        }
    }

    private async Task ReadAsync()
    {
        var update = new TreeUpdate(Path, _reader, _inbox);
        var attempts = new RetryPauses(_client);
        while (true)
        {
            var (paths, resumedIn) = await _inbox.TakeAsync(_stop.Token).ConfigureAwait(false);
            var state = _client.State;
            var edit = new TreeEdit(Path, Snapshot.Root);
            try
            {
                await update.ApplyAsync(paths, edit, _stop.Token).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (_ready.Task.IsCompletedSuccessfully && MayPass(e))
            {
                // The server refuses reads that it allowed before. The cache reports that it is not fresh, and tries again.
                _inbox.AddAll();
                Forget();
                await attempts.PauseAsync(_stop.Token).ConfigureAwait(false);
                continue;
            }

            Publish(edit, paths is null ? state : resumedIn);
            if (IsNews(edit))
                _latest.Publish(Snapshot);
            _ready.TrySetResult(true);
        }
    }

    private bool IsNews(TreeEdit edit) => edit.Changes.Count > 0 || !_ready.Task.IsCompleted;

    // A bound client's ended session and refused credentials are permanent.
    private static bool MayPass(ZooKeeperException e) => e is not SessionExpiredException && e.Error != ErrorCode.AuthFailed;

    private void Forget()
    {
        lock (_gate)
            (_loadedIn, _isRefused) = (null, true);
        Publish(null, null);
    }

    private async Task MindFreshnessAsync()
    {
        await foreach (var state in _client.ObserveStateAsync(_stop.Token).ConfigureAwait(false))
        {
            // A stream reports missing events by itself. With single watches, the server sends them some time after the connection is open,
            // so the cache reads everything again.
            if (!_hasStream && state.State == ConnectionState.Connected)
                _inbox.AddAll();
            Publish(null, null);
        }

        End(new ObjectDisposedException(nameof(ZooKeeperClient)));
    }

    private void Publish(TreeEdit? edit, StateChange? loadedIn)
    {
        TreeFeed[] feeds;
        lock (_gate)
        {
            // The order matters to readers without the lock: the snapshot, then its count, and IsFresh last.
            if (edit is { Changes.Count: > 0 })
                _snapshot = new TreeSnapshot(Path, edit.Root, _snapshot.Count + edit.Growth);
            if (edit is not null && IsNews(edit) && !IsFresh)
                Interlocked.Increment(ref _lateUpdates);
            if (loadedIn is not null)
            {
                Interlocked.Increment(ref _recoveries);
                (_loadedIn, _isRefused) = (loadedIn, false);
            }

            _isFresh = IsFresh;
            feeds = [.. _feeds];
            foreach (var feed in feeds)
                feed.Offer(edit?.Changes ?? [], _isFresh);
        }

        foreach (var feed in feeds)
            feed.Wake();
    }
}
