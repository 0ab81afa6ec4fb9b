namespace Quoll.TestKit;

/// <summary>One client of a <see cref="LoadPlan"/>. It pings, ignores errors and never reconnects.</summary>
/// <param name="Server">The index of its server.</param>
internal sealed record ClientScript(int Server)
{
    /// <summary>The requests that it sends as soon as it has a session.</summary>
    public IEnumerable<Ask> Preparation { get; init; } = [];

    /// <summary>The requests that it sends once all clients are prepared.</summary>
    public IEnumerable<Ask> Work { get; init; } = [];

    /// <summary>The most requests that wait for their replies.</summary>
    public int Window { get; init; } = 4;

    /// <summary>In bytes per millisecond; 0 for no limit.</summary>
    public int ReadRate { get; init; }

    /// <summary>In bytes per millisecond; 0 for no limit.</summary>
    public int WriteRate { get; init; }

    /// <summary>The session timeout in milliseconds.</summary>
    public int Timeout { get; init; } = 30_000;
}
