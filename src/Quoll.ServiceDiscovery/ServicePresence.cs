namespace Quoll.ServiceDiscovery;

/// <summary>
/// Takes this host out of service for a while, under all its names. <c>AddZooKeeperServiceInstance</c> and
/// <c>AddZooKeeperLeaderService</c> add it as a singleton.
/// </summary>
public sealed class ServicePresence
{
    private readonly ZooKeeperDiscoveryOptions _options;
    private readonly Lock _gate = new();
    private HostRegistration[] _registrations = [];
    private volatile bool _wasListed;
    private int _absences;

    internal ServicePresence(ZooKeeperDiscoveryOptions options) => _options = options;

    internal bool IsAway => Volatile.Read(ref _absences) > 0;

    internal HostRegistration[] Registrations
    {
        get
        {
            lock (_gate)
                return _registrations;
        }
    }

    /// <summary>
    /// Disables this host's instances, and then waits for <see cref="ZooKeeperDiscoveryOptions.LeaveDelay"/>, in which
    /// callers learn of it. While no server is reachable, the call waits for one. Before the host's start, it returns
    /// at once, and the host starts out of service.
    /// </summary>
    /// <returns>
    /// The host returns to service when all such handles are disposed of. A disposal waits until a server has that
    /// change, but at most for the client's request timeout.
    /// </returns>
    /// <exception cref="OperationCanceledException">The token fired. The host has not left.</exception>
    public async ValueTask<IAsyncDisposable> LeaveAsync(CancellationToken cancellationToken = default)
    {
        Interlocked.Increment(ref _absences);
        try
        {
            await UpdateAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            await WaitForCallersAsync(cancellationToken).ConfigureAwait(false);
            return new Absence(this);
        }
        catch
        {
            _ = ReturnAsync();
            throw;
        }
    }

    internal HostRegistration Add(Func<HostRegistration> register)
    {
        lock (_gate)
        {
            _registrations = [.. _registrations.Where(each => !each.HasEnded), register()];
            return _registrations[^1];
        }
    }

    internal void OnListed() => _wasListed = true;

    // Callers are other processes, so a test's clock does not apply.
    internal Task WaitForCallersAsync(CancellationToken cancellation) =>
        _wasListed ? Task.Delay(_options.LeaveDelay, cancellation) : Task.CompletedTask;

    private Task UpdateAsync() => Task.WhenAll(Registrations.Select(each => each.UpdateAsync()));

    private async Task ReturnAsync()
    {
        Interlocked.Decrement(ref _absences);

        // After the timeout, the registrations go on in the background.
        var timeout = Registrations.Select(each => each.RequestTimeout).DefaultIfEmpty().Max();
        await UpdateAsync().WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private sealed class Absence(ServicePresence presence) : IAsyncDisposable
    {
        private readonly Lazy<Task> _return = new(presence.ReturnAsync);

        public ValueTask DisposeAsync() => new(_return.Value);
    }
}
