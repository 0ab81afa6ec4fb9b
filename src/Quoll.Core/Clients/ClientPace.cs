namespace Quoll.Core.Clients;

/// <summary>The state of a connection under the rate limit.</summary>
internal sealed class ClientPace
{
    /// <summary>The server reads no request before this time.</summary>
    public Instant PausedUntil { get; set; }

    /// <summary>A request has arrived during the pause.</summary>
    public bool HasWaited { get; set; }

    /// <summary>The reads that other threads may answer before the peer's next step.</summary>
    public int Allowance { get; set; }

    /// <summary>The reads that other threads have answered since the peer's last step.</summary>
    public int Uncharged { get; set; }

    /// <summary>For pings, logins and the other requests that only maintain the session.</summary>
    public TokenBucket Upkeep { get; } = new();

    /// <summary>Replaces the bucket of the client's identity while the table of those is full.</summary>
    public TokenBucket Spare => field ??= new TokenBucket();
}
