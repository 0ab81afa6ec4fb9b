using Quoll.Client;
using Quoll.Recipes.Queueing;
using Quoll.Recipes.Watching;

namespace Quoll.Recipes.Queues;

/// <summary>
/// Keeps a <see cref="QueueView"/> up to date. Reads both lists once, and again whenever events were missed. Otherwise an item that is
/// added, claimed or removed costs one event of some hundred bytes. Continues over lost connections and ended sessions until it is disposed
/// of.
/// </summary>
internal sealed class QueueReader : IAsyncDisposable
{
    private readonly ZooKeeperClient _client;
    private readonly Lock _gate = new();
    private readonly QueueView _view;
    private readonly CancellationTokenSource _ended = new();
    private readonly WatchSubscription _items;
    private readonly WatchSubscription _taken;
    private readonly Pulse _changed;
    private Exception? _failure;

    private QueueReader(ZooKeeperClient client, WatchSubscription items, WatchSubscription taken)
    {
        (_client, _items, _taken, _changed) = (client, items, taken, new Pulse(client.NewPromise<bool>));
        _view = new QueueView(client.Options.TimeProvider);
        _ = Background.Begin(() => FailWithAsync(() => FollowAsync(items, _view.ResetItems, _view.Add, _view.Remove)));
        _ = Background.Begin(() => FailWithAsync(() => FollowAsync(taken, _view.ResetTaken, _view.Take, _view.GiveBack)));
    }

    public static async ValueTask<QueueReader> OpenAsync(ZooKeeperClient client, QueuePaths paths, CancellationToken cancellation)
    {
        var items = await WatchAsync(client, paths.Items, cancellation).ConfigureAwait(false);
        try
        {
            return new QueueReader(client, items, await WatchAsync(client, paths.Taken, cancellation).ConfigureAwait(false));
        }
        catch
        {
            await items.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>True until both lists have been read, or reading them has failed.</summary>
    public bool IsLoading
    {
        get
        {
            lock (_gate)
                return !_view.IsLoaded && _failure is null;
        }
    }

    /// <summary>Waits for a change since the last call, for the one consumer that uses the view.</summary>
    public Task UntilChangedAsync(CancellationToken cancellation) => _changed.WaitAsync(cancellation);

    /// <inheritdoc cref="QueueView.Next"/>
    public ItemName? Next(long now, out long? due)
    {
        lock (_gate)
        {
            if (_failure is not null)
            {
                throw new InvalidOperationException(
                    "Watching the queue for changes has failed. The inner exception has the cause.", _failure);
            }

            return _view.Next(now, out due);
        }
    }

    /// <inheritdoc cref="FailedItems.NextPause"/>
    public TimeSpan NextPause(string name)
    {
        lock (_gate)
            return _view.NextPause(name);
    }

    /// <summary>Applies what a consumer knows or expects of an item, before the event arrives.</summary>
    public void Correct(Action<QueueView> correction)
    {
        lock (_gate)
            correction(_view);
    }

    public async ValueTask DisposeAsync()
    {
#pragma warning disable CA1849 // CancelAsync would continue on the thread pool, whatever the clock.
        _ended.Cancel();
#pragma warning restore CA1849
        await _items.DisposeAsync().ConfigureAwait(false);
        await _taken.DisposeAsync().ConfigureAwait(false);
    }

    private static ValueTask<WatchSubscription> WatchAsync(ZooKeeperClient client, string path, CancellationToken cancellation) =>
        client.ReadAsync(token => client.WatchAsync(path, WatchMode.PersistentRecursive, token), cancellation);

    private async Task FollowAsync(
        WatchSubscription events, Action<IEnumerable<string>> reset, Action<string> onCreated, Action<string> onDeleted)
    {
        await foreach (var change in events.WithCancellation(_ended.Token).ConfigureAwait(false))
        {
            if (change.Kind == WatchEventKind.Resync)
            {
                var children = await _client.ReadAsync(token => _client.TryGetChildrenAsync(events.Path, token), _ended.Token)
                    .ConfigureAwait(false);
                Apply(() => reset(children?.Names ?? []));
            }
            else if (change.Kind is WatchEventKind.Created or WatchEventKind.Deleted && change.Path.Length > events.Path.Length)
            {
                var name = ZnodePaths.NameOf(change.Path);
                Apply(() => (change.Kind == WatchEventKind.Created ? onCreated : onDeleted)(name));
            }
        }

        ObjectDisposedException.ThrowIf(true, _client);
    }

    private async Task FailWithAsync(Func<Task> loop)
    {
        if (await Background.UntilStoppedAsync(loop, _ended.Token).ConfigureAwait(false) is { } failure)
            Apply(() => _failure = failure);
    }

    private void Apply(Action change)
    {
        lock (_gate)
            change();
        _changed.Set();
    }
}
