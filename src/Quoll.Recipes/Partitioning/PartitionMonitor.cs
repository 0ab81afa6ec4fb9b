using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Quoll.Client;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.Partitioning;

/// <summary>Watches the work of one member, for its report and the log.</summary>
internal sealed class PartitionMonitor : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<int, PartitionWork> _owned;
    private readonly CancellationTokenSource _ended = new();
    private readonly PartitionMember _member;
    private readonly string _path;
    private readonly FailureLog _log;
    private readonly ILogger _notes;
    private readonly Lock _gate = new();
    private readonly SortedSet<int> _gained = [];
    private readonly SortedSet<int> _lost = [];
    private int[] _late = [];

    public PartitionMonitor(
        PartitionMember member, ConcurrentDictionary<int, PartitionWork> owned, string path, FailureLog log,
        ZooKeeperClient client)
    {
        (_member, _owned, _path, _log, _notes) = (member, owned, path, log, client.Logger);
        _ = Background.Begin(() => WatchAsync(client.Options.TimeProvider, _ended.Token));
    }

    public void Add(PartitionWork work)
    {
        _owned[work.Partition] = work;
        lock (_gate)
            _gained.Add(work.Partition);
    }

    public void Remove(PartitionWork work)
    {
        _owned.TryRemove(work.Partition, out _);
        lock (_gate)
            _lost.Add(work.Partition);
    }

    public void Dispose()
    {
        LogChanges();
        _ended.Cancel();
        _ended.Dispose();
    }

    private async Task WatchAsync(TimeProvider clock, CancellationToken ended)
    {
        while (!ended.IsCancellationRequested)
        {
            Look();
            await Background.PauseAsync(Interval, clock, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Thousands of partitions move at once, so they share a line.
    private void LogChanges()
    {
        lock (_gate)
        {
            if (_gained.Count + _lost.Count > 0 && _notes.IsEnabled(LogLevel.Information))
            {
                var (gained, lost) = (Name(_gained), Name(_lost));
                _notes.PartitionsChanged(_path, _owned.Count, gained, lost);
            }

            _gained.Clear();
            _lost.Clear();
        }

        static string Name(SortedSet<int> some) => some.Count == 0 ? "none" : PartitionRanges.Abridge([.. some]);
    }

    private void Look()
    {
        LogChanges();
        var troubled = _owned.Values.Select(work => (Number: work.Partition, work.Error, work.IsStuck, work.IsLate))
            .Where(one => one.Error is not null || one.IsStuck).OrderBy(one => one.Number).ToList();
        int[] late = [.. troubled.Where(one => one.IsLate).Select(one => one.Number)];
        if (late.Except(_late).Any())
            _log.PartitionsStuck(PartitionRanges.Abridge(late), _path);
        _late = late;

        var failing = troubled.FindAll(one => one.Error is not null);
        _member.Report(new PartitionReport(
            failing.ConvertAll(one => one.Number),
            [.. troubled.Where(one => one.IsStuck).Select(one => one.Number)],
            failing is [var first, ..] ? $"Partition {first.Number} at {_member.Id}: {first.Error}" : ""));
    }
}
