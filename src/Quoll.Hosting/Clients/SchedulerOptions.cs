namespace Quoll.Hosting.Clients;

/// <summary>The limits of each client's connection.</summary>
internal sealed record SchedulerOptions
{
    /// <summary>The longest request (<c>jute.maxbuffer</c>).</summary>
    public int MaxFrame { get; init; } = 0xfffff;

    /// <summary>Requests are taken while so many bytes of replies wait: a client sends pings while it reads.</summary>
    public int MaxWaitingWhenRead { get; init; } = 1024 * 1024;

    /// <inheritdoc cref="Core.MemoryLimits.Received"/>
    public long MaxReceived { get; init; } = new Core.MemoryLimits().Received;

    /// <summary>The time (ms) to log in, and to read the last replies (<c>nio.sessionlessCnxnTimeout</c>).</summary>
    public long Timeout { get; init; } = 10_000;
}
