using Quoll.Client;
using Quoll.Recipes;
using Quoll.Recipes.Queueing;

namespace Quoll.Jobs;

/// <summary>A leader's access to the server's clock and to the record. Each write checks the lock.</summary>
internal sealed class JobStore(ZooKeeperClient client, JobPlan plan, LockHandle leadership)
{
    private readonly ZooKeeperClient _client = client.InSession(leadership.Session);
    private readonly TimeProvider _clock = client.Options.TimeProvider;
    private DateTimeOffset _serverTime;
    private long _serverTimeReadAt;
    private JobRecord? _stored;
    private int _version;

    /// <summary>The server's time, continued by the monotonic clock since <see cref="ReadClockAsync"/>.</summary>
    public DateTimeOffset Now =>
        _serverTime.AddMilliseconds((long)_clock.GetElapsedTime(_serverTimeReadAt).TotalMilliseconds);

    /// <summary>Reads the server's clock by a write, whose <c>mtime</c> Apache's server reports, too.</summary>
    public async Task<DateTimeOffset> ReadClockAsync(CancellationToken cancellation)
    {
        var stat = await leadership.Fenced.SetConfirmedAsync(plan.LeaderPath, "", -1, cancellation)
            .ConfigureAwait(false);
        (_serverTime, _serverTimeReadAt) = (DateTimeOffset.FromUnixTimeMilliseconds(stat.Mtime), _clock.GetTimestamp());
        return _serverTime;
    }

    /// <summary>Returns null before the job's first start.</summary>
    /// <exception cref="InvalidDataException">This version cannot read the record.</exception>
    public async Task<JobRecord?> ReadAsync(CancellationToken cancellation)
    {
        var found = await _client.RepeatAsync(token => _client.TryGetAsync(plan.RecordPath, token), cancellation)
            .ConfigureAwait(false);
        _version = found?.Stat.Version ?? 0;
        _stored = found is { } znode ? JobRecord.Read(znode.Data) : null;
        return _stored;
    }

    /// <summary>Replaces the record that was read or written last. Fails if another client has changed it.</summary>
    public async Task WriteAsync(JobRecord record, CancellationToken cancellation)
    {
        var (fenced, path) = (leadership.Fenced, plan.RecordPath);
        if (_stored is null)
        {
            await fenced.CreateConfirmedAsync(path, record.ToBytes(), default, cancellation).ConfigureAwait(false);
        }
        else if (record != _stored)
        {
            var stat = await fenced.SetConfirmedAsync(path, record.ToBytes(), _version, cancellation)
                .ConfigureAwait(false);
            _version = stat.Version;
        }

        _stored = record;
    }
}
