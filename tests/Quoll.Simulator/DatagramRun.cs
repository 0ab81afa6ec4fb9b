using Quoll.Core.Election;

namespace Quoll.Simulator;

/// <summary>
/// With the basic election, the leader crashes or its quorum port closes, and the others must replace it in time. There
/// are no clients, so runs are cheap enough to meet rare patterns of lost and late datagrams.
/// </summary>
public sealed class DatagramRun(int seed)
{
    private const int Timeout = 20_000;

    private readonly Simulation _simulation = new(seed, seed % 2 == 0 ? 5 : 3, election: ElectionAlgorithm.Basic);

    /// <summary>The events of the run, one line each.</summary>
    public IReadOnlyList<string> Trace => _simulation.Trace;

    /// <inheritdoc cref="Simulation.Reached"/>
    public IReadOnlySet<Enum> Reached => _simulation.Reached;

    /// <inheritdoc cref="SentBytes"/>
    public ulong Hash => _simulation.Sent.Hash;

    /// <summary>The time for which the ensemble had no leader.</summary>
    public long Milliseconds { get; private set; }

    /// <summary>Returns the violations.</summary>
    public IReadOnlyList<string> Run()
    {
        foreach (var server in _simulation.Servers)
            server.Start();
        var allServe = _simulation.RunUntil(() => _simulation.Servers.All(server => server.ServesChanges), Timeout);
        if (allServe && _simulation.Ledger.Leader() is { } leader)
            Replace(leader);
        else
            _simulation.Report($"not all servers serve {Timeout} ms after their start");
        return _simulation.Violations;
    }

    // A server with a closed quorum port still answers questions, and may have the best vote.
    private void Replace(SimServer leader)
    {
        var since = _simulation.Now;
        _simulation.Say($"{leader.Id} fails");
        if (_simulation.Chance(0.7))
            _simulation.Network.CloseQuorumPort(leader);
        else
            leader.Crash();
        _simulation.RunUntil(() => _simulation.Ledger.Leader() is { } next && next != leader, Timeout);
        Milliseconds = (_simulation.Now - since) / 1000;
        if (Milliseconds > Endurance.Notice)
            _simulation.Report($"there is no leader for {Milliseconds} ms, though only server {leader.Id} has failed");
    }
}
