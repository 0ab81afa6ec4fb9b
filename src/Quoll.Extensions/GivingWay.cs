using Quoll.Recipes.Elections;

namespace Quoll.Extensions;

/// <summary>
/// Decides when an unhealthy host leaves an election. It stays out while another candidate is in it, so the last
/// candidate always stands.
/// </summary>
internal sealed class GivingWay(TimeProvider clock)
{
    /// <summary>If all hosts fail at once, the standbys have left before the leader has seen them so often.</summary>
    private const int LooksOfLeader = 3;

    /// <summary>If the load makes each leader unhealthy, the leadership must not go round.</summary>
    private static readonly TimeSpan BetweenResignations = TimeSpan.FromMinutes(5);

    private volatile bool _staysOut;
    private long? _resignedAt;
    private int _looks;

    public bool StaysOut => _staysOut;

    public void OnHealthy() => (_staysOut, _looks) = (false, 0);

    /// <summary>For each round in which the host is not healthy. True if it must give its znode up now.</summary>
    public bool MustLeave(Lineup line, HostHealth health)
    {
        // A leader that is starting gets the same time for a pass as any other.
        var isDue = line is { Own: 0, Count: > 1 } && health == HostHealth.Unhealthy;
        _looks = isDue ? Math.Min(_looks + 1, LooksOfLeader) : 0;
        if (line.Own != 0)
        {
            _staysOut = line.Count > 0;
            return line.Own > 0;
        }

        var mayResign = _resignedAt is not { } last || clock.GetElapsedTime(last) > BetweenResignations;
        if (_looks == LooksOfLeader && mayResign)
            (_resignedAt, _staysOut) = (clock.GetTimestamp(), true);
        return _staysOut;
    }
}
