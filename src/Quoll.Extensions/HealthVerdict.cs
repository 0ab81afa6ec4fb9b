namespace Quoll.Extensions;

internal enum HostHealth
{
    /// <summary>The host's checks have not passed yet.</summary>
    Starting,
    Healthy,
    Unhealthy,
}

/// <summary>The result of the health checks in one round.</summary>
internal enum RoundResult
{
    Passed,
    Failed,
    StillRunning,
}

/// <summary>Judges a host by rounds of checks, and not by time. So a pause of the whole process is one round.</summary>
/// <param name="maxMisses">The host is unhealthy after this many rounds without a pass.</param>
internal sealed class HealthVerdict(int maxMisses)
{
    private const int PassesToRecover = 3;
    private int _misses;
    private int _passes;

    public HostHealth Health { get; private set; }

    public void Add(RoundResult round)
    {
        _misses = round == RoundResult.Passed ? 0 : Math.Min(_misses + 1, maxMisses);
        if (round == RoundResult.Failed || _misses == maxMisses)
            _passes = 0;
        else if (round == RoundResult.Passed)
            _passes = Math.Min(_passes + 1, PassesToRecover);

        if (_misses == maxMisses)
            Health = HostHealth.Unhealthy;
        else if (_passes >= (Health == HostHealth.Starting ? 1 : PassesToRecover))
            Health = HostHealth.Healthy;
    }
}
