namespace Quoll.TestKit;

/// <summary>One client of a <see cref="LoadPlan"/>. It pings, ignores errors and never reconnects.</summary>
/// <param name="Server">The index of its server.</param>
internal sealed record ClientScript(int Server)
{
    /// <summary>The requests that it sends as soon as it has a session.</summary>
    public IEnumerable<Ask> Preparation { get; init; } = [];

    /// <summary>The requests that it sends once all clients are prepared.</summary>
    public IEnumerable<Ask> Work { get; init; } = [];

    /// <summary>The milliseconds between the start of the work and its first request.</summary>
    public int Delay { get; init; }

    /// <summary>The most requests that wait for their replies.</summary>
    public int Window { get; init; } = 4;

    /// <summary>In bytes per millisecond; 0 for no limit.</summary>
    public int ReadRate { get; init; }

    /// <summary>The link that its replies share with those of others. It needs a <see cref="ReadRate"/>.</summary>
    public SharedLink? Link { get; init; }

    /// <summary>After so many bytes, it reads nothing for a sixth of its timeout. This needs a rate, too.</summary>
    public int? PausesAfter { get; init; }

    /// <summary>In bytes per millisecond; 0 for no limit.</summary>
    public int WriteRate { get; init; }

    /// <summary>The session timeout in milliseconds.</summary>
    public int Timeout { get; init; } = 30_000;

    /// <summary>It ends its own session, or it needs memory that the server cannot save by making it wait.</summary>
    public bool MayBeClosed { get; init; }

    /// <summary>The load to which it belongs.</summary>
    public LoadKind Load { get; init; }
}
