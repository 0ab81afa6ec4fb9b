using Quoll.Core.Election;

namespace Quoll.Simulator;

/// <summary>
/// Faults that are triggered by a moment in a server's life. A server that does its work in two steps is most at risk between them, and
/// random faults seldom hit that interval.
/// </summary>
internal sealed class Ambushes
{
    private const int Timeout = 3_000_000;
    private static readonly Moment[] Moments = Enum.GetValues<Moment>();
    private readonly Simulation _simulation;
    private readonly List<Ambush> _laid = [];
    private bool _over;

    public Ambushes(Simulation simulation)
    {
        _simulation = simulation;
        simulation.Happens = OnMoment;
    }

    private IReadOnlyList<SimServer> Servers => _simulation.Servers;

    /// <summary>Picks a moment. The first server that reaches it triggers a fault: on itself, on all others, or on all.</summary>
    public void LieInWait()
    {
        var moment = AnyMoment();
        var strikes = AnyStrike();
        var struck = _simulation.Random.Next(4);
        _simulation.Say($"the next {moment} triggers a fault");
        Lay((server, what) => what == moment ? SoonAfter() : null, server =>
        {
            foreach (var each in Servers.Where(each => struck == 3 || each == server == (struck != 2)).ToList())
                strikes(each);
            _simulation.After(_simulation.Between(50_000, 2_000_000), MakeGood);
        });
    }

    /// <summary>
    /// Makes leaders fail one after the other, each soon after it starts to lead. At the same time, the one before comes back.
    /// </summary>
    public void LeadersFall(SimServer first) => Fall(first, null, _simulation.Random.Next(3, 10));

    /// <summary>Cancels all pending faults.</summary>
    public void End()
    {
        _over = true;
        _laid.Clear();
    }

    private void Fall(SimServer leader, SimServer? before, int more)
    {
        if (_over)
            return;
        _simulation.Network.Heal();
        before?.Start();
        if (_simulation.Chance(0.4))
            leader.Crash();
        else
            _simulation.Network.Part(leader, Servers);
        if (more == 0)
        {
            _simulation.After(_simulation.Between(50_000, 2_000_000), MakeGood);
            return;
        }

        var moment = _simulation.Chance(0.5) ? Moment.Leads : AnyMoment();
        Lay(Strikes, next => Fall(next, leader, more - 1));

        // The leader may never reach the moment. Then it fails soon after it starts to lead.
        long? Strikes(SimServer server, Moment what)
        {
            if (server.Peer is not { State: ServerState.Leading })
                return null;
            return what == moment ? SoonAfter() : what == Moment.Leads ? _simulation.Between(0, 300_000) : null;
        }
    }

    private void Lay(Func<SimServer, Moment, long?> strikes, Action<SimServer> strike)
    {
        var ambush = new Ambush(strikes, strike);
        _laid.Add(ambush);
        _simulation.After(Timeout, () =>
        {
            if (_laid.Remove(ambush))
                MakeGood();
        });
    }

    private void OnMoment(SimServer server, Moment moment)
    {
        foreach (var ambush in _laid.ToList())
        {
            if (ambush.Strikes(server, moment) is not { } after)
                continue;
            _laid.Remove(ambush);
            _simulation.After(after, () =>
            {
                if (_over)
                    return;
                _simulation.Say($"{moment} of {server.Id} triggers a fault");
                ambush.Strike(server);
            });
        }
    }

    private Action<SimServer> AnyStrike() => _simulation.Random.Next(5) switch
    {
        0 or 1 => server => server.Crash(),
        2 => server => _simulation.Network.Part(server, Servers),
        3 => server => Silence(server),
        _ => server => server.Pause(_simulation.Between(100_000, 2_000_000)),
    };

    private void Silence(SimServer server)
    {
        foreach (var other in Servers)
            _simulation.Network.Mute(server, other);
    }

    private void MakeGood()
    {
        if (_over)
            return;
        _simulation.Network.Heal();
        foreach (var server in Servers)
            server.Start();
    }

    private Moment AnyMoment() => Moments[_simulation.Random.Next(Moments.Length)];

    // Half of the faults come before anything that the server sent can arrive.
    private long SoonAfter() => _simulation.Chance(0.5) ? 0 : _simulation.Between(0, 20_000);

    /// <param name="Strikes">Returns the delay (µs) until the fault; null if this moment does not trigger it.</param>
    /// <param name="Strike">Injects the fault. The server is the one that triggered it.</param>
    private sealed record Ambush(Func<SimServer, Moment, long?> Strikes, Action<SimServer> Strike);
}
