namespace Quoll.ServiceDiscovery;

/// <summary>The options for resolving the names of services. Set them with <c>services.Configure</c>.</summary>
public sealed class ZooKeeperDiscoveryOptions
{
    /// <summary>True if <c>http://orders:9090</c> calls port 9090 of each instance. By default, it calls the port that
    /// the instance has registered, and 9090 applies only when DNS resolves the name.</summary>
    public bool UsesPortOfUri { get; set; }

    /// <summary>
    /// How long a host waits for its callers to learn that it has left service, before it stops or
    /// <see cref="ServicePresence.LeaveAsync"/> returns. One second by default, and at most an hour. At a stop, this
    /// time counts against the host's <c>ShutdownTimeout</c>, within which open requests must also end.
    /// </summary>
    public TimeSpan LeaveDelay
    {
        get;
        set => field = value >= TimeSpan.Zero && value <= TimeSpan.FromHours(1)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "LeaveDelay must be from zero to one hour.");
    } = TimeSpan.FromSeconds(1);
}
