using Quoll.Core;
using Quoll.Simulator.Checks;
using Quoll.Simulator.Clients;

namespace Quoll.Simulator;

/// <summary>
/// Clients write while leaders change. If one server of a healthy ensemble fails, stops or hands over, the clients of
/// the others must keep their connections. In the other rounds, clients leave a server that still has their changes.
/// Each change must run at most once, in order, and not after its session was resumed.
/// </summary>
public sealed class ElectionRun
{
    private const int Rounds = 10;
    private const int Timeout = 30_000;

    /// <summary>The time (ms) in which an ensemble gets over the loss of one server.</summary>
    private const int Recovery = 1_400;

    private readonly Simulation _simulation;
    private readonly List<Writer> _writers;
    private readonly bool _hasLocalSessions;

    public ElectionRun(int seed)
    {
        _simulation = new Simulation(seed, servers: seed % 3 == 0
            ? 5 : 3, observers: seed % 4 < 2 ? 2
            : 0)
        { AreAllQuoll = true };
        _hasLocalSessions = seed % 5 == 0;
        foreach (var server in Servers)
            server.Configure(options => options with { LocalSessions = _hasLocalSessions, SnapCount = 1_000 });
        _writers = [.. Enumerable.Range(0, 10).Select(number => new Writer(_simulation, number))];
    }

    /// <summary>The events of the run, one line each.</summary>
    public IReadOnlyList<string> Trace => _simulation.Trace;

    /// <inheritdoc cref="Simulation.Reached"/>
    public IReadOnlySet<Enum> Reached => _simulation.Reached;

    /// <inheritdoc cref="SentBytes"/>
    public ulong Hash => _simulation.Sent.Hash;

    /// <summary>The number of connections that had to outlive a change of the leader, and did.</summary>
    public int Kept { get; private set; }

    private IReadOnlyList<SimServer> Servers => _simulation.Servers;

    /// <summary>Returns the violations.</summary>
    public IReadOnlyList<string> Run()
    {
        _writers.ForEach(writer => writer.Begin());
        for (var round = 0; round < Rounds && Settle() is { } leader; round++)
        {
            if (_simulation.Chance(0.5) && !_simulation.Traits.HistoryIsSlow)
                LoseOne(leader);
            else
                Confuse(leader);
        }

        // These come last, because they leave servers with other settings.
        if (Settle() is { } last)
            _simulation.AnyOf<Action<SimServer>>([OverflowHeldReplies, EnableReconfig])(last);

        _ = Settle();
        _writers.ForEach(writer => writer.Stop());
        _simulation.Run(2_000);
        if (_simulation.Violations.Count == 0)
            WriterChecker.Check(_simulation, _writers, _hasLocalSessions);
        return _simulation.Violations;
    }

    private SimServer AnyOf(IEnumerable<SimServer> servers) => servers.OrderBy(_ => _simulation.Random.Next()).First();

    private SimServer? Settle()
    {
        _simulation.Network.Heal();
        foreach (var server in Servers)
            server.Start();
        for (var look = 0; look < 2 && _simulation.Violations.Count == 0; look++)
        {
            _simulation.Run(_simulation.Random.Next(200, 500));
            if (!_simulation.RunUntil(IsWhole, Timeout))
                _simulation.Report($"not all servers and clients are served {Timeout} ms after the last fault");
        }

        return _simulation.Violations.Count == 0 ? _simulation.Ledger.Leader() : null;
    }

    private bool IsWhole() => _simulation.Ledger.Leader() is { } leader && !_simulation.Network.CarriesHistory
        && Servers.All(server => server.ServesChanges && server.Mirror.Epoch == leader.Mirror.Epoch)
        && _writers.TrueForAll(writer => writer is { Open.IsAlive: true, Waits: < 100_000 });

    private void LoseOne(SimServer leader)
    {
        var follower = AnyOf(Servers.Where(server => server != leader && _simulation.Voters.Contains(server.Id)));
        var before = _writers.ConvertAll(writer => (Writer: writer, Connection: writer.Open!));
        var (what, lost, isOrderly) = Lose(leader, follower);
        _simulation.Say(what);
        _simulation.Run(Recovery);
        foreach (var (writer, connection) in before)
        {
            var isOfLost = connection.Server == lost?.Id;

            // An observer that loses its follower rejoins the same epoch.
            var mayClose = isOfLost || (lost == follower && !_simulation.Voters.Contains(connection.Server));
            if (isOfLost && isOrderly && (writer.Broken.Contains(connection) || writer.Open == connection))
                _simulation.Report($"{what}, and does not answer all that it has read");
            else if (!mayClose && (writer.Open != connection || writer.Waits > 500_000))
                _simulation.Report($"{what}, and a client of server {connection.Server} is disconnected, or waits");
            Kept += mayClose ? 0 : 1;
        }
    }

    private (string What, SimServer? Lost, bool IsOrderly) Lose(SimServer leader, SimServer follower)
    {
        switch (_simulation.Random.Next(5))
        {
            case 0:
                leader.Kill();
                return ($"leader {leader.Id} is killed", leader, false);
            case 1:
                leader.Pause(Recovery * 1_000);
                return ($"leader {leader.Id} stands still", leader, false);
            case 2:
                leader.Stop(() => { });
                return ($"leader {leader.Id} stops", leader, true);
            case 3:
                follower.Stop(() => { });
                return ($"follower {follower.Id} stops", follower, true);
            default:
                leader.Do(peer => peer.HandOver(follower.Id));
                _simulation.After(Recovery * 900, () => RequireLeader(follower));
                return ($"leader {leader.Id} hands over to {follower.Id}", null, false);
        }
    }

    private void RequireLeader(SimServer server)
    {
        if (_simulation.Ledger.Leader() != server)
            _simulation.Report($"server {server.Id} does not lead after the handover");
    }

    // A server keeps changes that no leader has received, while their clients resume their sessions elsewhere: before
    // an election, after it, or both. It rejoins before it has given the old connections up.
    private void Confuse(SimServer leader)
    {
        var apart = AnyOf(Servers);
        _simulation.Say($"{apart.Id} is cut off, and its clients leave");
        foreach (var other in Servers)
        {
            _simulation.Network.Mute(apart, other);
            if (_simulation.Chance(0.7))
                _simulation.Network.Mute(other, apart);
        }

        foreach (var writer in _writers.Where(writer => writer.Open?.Server == apart.Id && _simulation.Chance(0.7)))
        {
            var next = AnyOf(Servers.Where(server => server != apart));
            _simulation.After(_simulation.Between(20_000, 400_000), () => writer.MoveTo(next));
        }

        for (var elections = _simulation.Random.Next(3); elections > 0; elections--)
            _simulation.After(_simulation.Between(0, 400_000), () => Depose(_simulation.Ledger.Leader() ?? leader));
        _simulation.Run(_simulation.Random.Next(100, 400));
        if (_simulation.Chance(0.7))
            _simulation.Network.Part(apart, Servers);
        _simulation.Run(_simulation.Random.Next(1, 200));
        _simulation.Network.Heal();
        _simulation.Run(Recovery);
    }

    // A learner has logged more changes of one client than it can hold replies for during the election.
    private void OverflowHeldReplies(SimServer leader)
    {
        var learner = AnyOf(Servers.Except([leader]));
        Restart(learner, options => options with { Memory = options.Memory with { Replies = 6_000 } });
        _writers[0].MoveTo(learner);
        _ = Settle();
        foreach (var server in Servers)
            server.Lanes.SyncTime = 100_000;
        _writers[0].SendBulk(count: 100, size: 0);
        _simulation.Run(80);
        leader.Kill();
        foreach (var server in Servers)
            server.Lanes.SyncTime = 0;
        _simulation.Run(Recovery);
    }

    // The first leader with reconfigEnabled gives the configuration a version, and no transaction tells the watchers.
    private void EnableReconfig(SimServer leader)
    {
        foreach (var server in Servers.OrderBy(server => server == leader))
            Restart(server, options => options with { ReconfigEnabled = true });
    }

    private void Restart(SimServer server, Func<PeerOptions, PeerOptions> change)
    {
        server.Kill();
        server.Configure(change);
        _ = Settle();
    }

    private void Depose(SimServer leader)
    {
        if (_simulation.Chance(0.5))
        {
            var next = AnyOf(Servers).Id;
            leader.Do(peer => peer.HandOver(next));
            return;
        }

        leader.Kill();
        _simulation.After(_simulation.Between(1_000, 100_000), leader.Start);
    }
}
