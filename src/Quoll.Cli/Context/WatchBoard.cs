using System.Globalization;
using Quoll.Client;

namespace Quoll.Cli;

/// <summary>The kinds of watches.</summary>
[Flags]
internal enum WatchKinds
{
    Children = 1,
    Data = 2,
    Persistent = 4,
    PersistentRecursive = 8,
    All = Children | Data | Persistent | PersistentRecursive,
}

/// <summary>Watches that continue in the background of the prompt, and print their events.</summary>
internal sealed class WatchBoard(ShellConsole console)
{
    private readonly Lock _gate = new();
    private readonly List<(string Path, WatchKinds Kind, object Watch)> _watches = [];

    /// <summary>True if events are printed (<c>printwatches</c>).</summary>
    public bool IsPrinting { get; set; } = true;

    /// <summary>Prints the event of a one-shot watch.</summary>
    /// <returns>Completes when the event has arrived.</returns>
    public Task ShowAsync(Watch watch, WatchKinds kind)
    {
        lock (_gate)
        {
            // An earlier watch that still waits reports the same change: print it only once.
            if (_watches.Exists(each => each.Path == watch.Path && each.Kind == kind && each.Watch is Watch { IsOver: false }))
            {
                watch.Dispose();
                return Task.CompletedTask;
            }

            _watches.Add((watch.Path, kind, watch));
        }

        return PrintAsync();

        async Task PrintAsync()
        {
            var change = await watch.Changed;
            lock (_gate)
                _watches.RemoveAll(each => ReferenceEquals(each.Watch, watch));
            Print(change);
        }
    }

    /// <summary>Prints each event of a stream.</summary>
    /// <returns>Completes when the stream ends.</returns>
    public Task ShowAsync(WatchSubscription stream, WatchKinds kind, CancellationToken stop)
    {
        lock (_gate)
            _watches.Add((stream.Path, kind, stream));
        return PrintAsync();

        async Task PrintAsync()
        {
            await foreach (var change in stream.WithCancellation(stop))
            {
                if (change.Reason != ResyncReason.Initial)
                    Print(change);
            }
        }
    }

    /// <summary>Removes the watches of a path.</summary>
    /// <returns>The number of removed watches.</returns>
    public ValueTask<int> RemoveAsync(string path, WatchKinds kinds) =>
        RemoveAsync(each => each.Path == path && kinds.HasFlag(each.Kind));

    public async ValueTask ClearAsync() => await RemoveAsync(_ => true);

    private async ValueTask<int> RemoveAsync(Predicate<(string Path, WatchKinds Kind, object Watch)> isMeant)
    {
        List<(string Path, WatchKinds Kind, object Watch)> removed;
        lock (_gate)
        {
            removed = _watches.FindAll(isMeant);
            _watches.RemoveAll(isMeant);
        }

        foreach (var (_, _, watch) in removed)
        {
            if (watch is IAsyncDisposable stream)
                await stream.DisposeAsync();
            else
                ((IDisposable)watch).Dispose();
        }

        return removed.Count;
    }

    private void Print(WatchEvent change)
    {
        if (!IsPrinting || change.Reason == ResyncReason.Closed)
            return;
        var zxid = change.Zxid < 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" zxid: {change.Zxid}");
        console.Event(change.Kind == WatchEventKind.Resync
            ? $"WATCHER:: events of {change.Path} may be missing ({change.Reason}): read it again"
            : $"WATCHER:: WatchedEvent state:SyncConnected type:{Name(change.Kind)} path:{change.Path}{zxid}");
    }

    private static string Name(WatchEventKind kind) => kind switch
    {
        WatchEventKind.Created => "NodeCreated",
        WatchEventKind.Deleted => "NodeDeleted",
        WatchEventKind.DataChanged => "NodeDataChanged",
        _ => "NodeChildrenChanged",
    };
}
