using Quoll.Simulator.Clients;
using Quoll.Storage;

namespace Quoll.Simulator;

/// <summary>A fault of one server that nobody repairs.</summary>
public enum LastingFault
{
    HungDisk,
    SlowDisk,
    FullDisk,
    Down,
    Paused,
    CutOff,

    /// <summary>A bit flips in the running leader's newest snapshot, and another server needs a snapshot.</summary>
    DamagedSnapshot,

    /// <summary>A bit flips in each log of the running leader, and another server needs the log.</summary>
    DamagedLog,

    /// <summary>All disks hang for several times <c>syncLimit</c>. Then only those of the voters return.</summary>
    GeneralStall,
}

/// <summary>
/// One server, in any role, has a <see cref="LastingFault"/>. Meanwhile, each client that knows all servers must go on
/// seeing new writes: one that stays with old data could block a lock for all others.
/// </summary>
public sealed class LastingRun
{
    private const int Timeout = 30_000;
    private const int SessionTimeout = 4_000;

    /// <summary>The time (ms) within which each client must see a write. It may have to move twice.</summary>
    private const int SeenWithin = 10_000;

    /// <summary>Long enough for a full disk to use up the space that its log has preallocated.</summary>
    private const int Lasts = 25_000;

    /// <summary>The time (ms) for which all disks hang.</summary>
    private const int Stalls = 6_000;

    private static readonly LastingFault[] AllFaults = Enum.GetValues<LastingFault>();

    private readonly Simulation _simulation;

    public LastingRun(int seed)
    {
        // The seed's parity decides whether followers serve the observers, so the fault must not depend on it.
        Fault = AllFaults[(uint)seed / 2 % AllFaults.Length];
        _simulation = new Simulation(seed, servers: seed % 3 == 0 ? 5 : 3, observers: 1);
        if (_simulation.Chance(0.3))
        {
            foreach (var server in Servers)
                server.Configure(options => options with { LeaderTimeout = 0 });
        }
    }

    public LastingFault Fault { get; }

    /// <summary>The events of the run, one line each.</summary>
    public IReadOnlyList<string> Trace => _simulation.Trace;

    /// <inheritdoc cref="Simulation.Reached"/>
    public IReadOnlySet<Enum> Reached => _simulation.Reached;

    /// <inheritdoc cref="SentBytes"/>
    public ulong Hash => _simulation.Sent.Hash;

    private IReadOnlyList<SimServer> Servers => _simulation.Servers;

    /// <summary>Returns the violations.</summary>
    public IReadOnlyList<string> Run()
    {
        var clients = Enumerable.Range(0, 3 * Servers.Count)
            .Select(_ => new SteadyClient(_simulation, SessionTimeout, home: null)).ToList();
        foreach (var server in Servers)
        {
            server.Start();
            new Scribe(_simulation, server, $"s{server.Id}", rest: 100_000).Begin();
        }

        AwaitService(Servers, "their start");
        clients.ForEach(client => client.Begin());
        _simulation.Run(_simulation.Random.Next(2_000, 6_000));
        if (_simulation.Ledger.Leader() is { } leader)
            Inject(leader);
        var end = _simulation.Now + (Lasts * 1_000L);
        while (_simulation.Now < end && _simulation.Violations.Count == 0)
            CheckProgress(clients);
        return _simulation.Violations;
    }

    private void CheckProgress(List<SteadyClient> clients)
    {
        _simulation.Run(1_000);
        var committed = _simulation.Ledger.LastCommitted;
        if (!_simulation.RunUntil(() => clients.TrueForAll(client => client.SeenZxid > committed), SeenWithin))
        {
            var behind = clients.Find(client => client.SeenZxid <= committed)!;
            _simulation.Report($"{behind} at {behind.Open?.Server} sees no new write for {SeenWithin} ms: {Fault}");
        }
    }

    private void Inject(SimServer leader)
    {
        var other = _simulation.AnyOf([.. Servers.Except([leader])]);
        var server = _simulation.AnyOf([leader, other, Servers[^1]]);
        _simulation.Say($"{Fault} begins, at {server.Id} or at the leader's files");
        switch (Fault)
        {
            case LastingFault.HungDisk:
                server.Lanes.IsHung = true;
                break;
            case LastingFault.SlowDisk:
                server.Lanes.SyncTime = 300_000;
                break;
            case LastingFault.FullDisk:
                server.Disk.Capacity = server.Disk.Used;
                break;
            case LastingFault.Down:
                server.Crash();
                break;
            case LastingFault.Paused:
                server.Pause(2 * Lasts * 1_000L);
                break;
            case LastingFault.CutOff:
                _simulation.Network.Part(server, Servers.Except([server]));
                break;
            case LastingFault.GeneralStall:
                StallAllDisks(leader);
                break;
            default:
                JoinDamagedLeader(leader, other);
                break;
        }
    }

    // The observer's disk hangs first, so that committed transactions wait for it.
    private void StallAllDisks(SimServer leader)
    {
        var (observer, voters) = (Servers[^1], Servers.SkipLast(1).ToList());
        var tenures = Servers.Select(server => server.Tenure).ToList();
        observer.Lanes.IsHung = true;
        _simulation.Run(_simulation.Random.Next(100, 300));
        voters.ForEach(voter => voter.Lanes.IsHung = true);
        _simulation.Run(Stalls);

        // A voter whose disk lacks a commit loses its role, and may take the observer along.
        var haveVotersStayed = voters.Select(voter => voter.Tenure).SequenceEqual(tenures.SkipLast(1));
        if (haveVotersStayed && observer.Tenure != tenures[^1])
            _simulation.Report($"the observer has left, although leader {leader.Id} could commit nothing");
        voters.ForEach(voter => voter.Lanes.IsHung = false);
        AwaitService(voters, "their disks have returned");
    }

    private void JoinDamagedLeader(SimServer leader, SimServer learner)
    {
        learner.Crash();
        _simulation.Run(_simulation.Random.Next(200, 2_000));
        var files = Fault == LastingFault.DamagedLog
            ? DataFiles.Logs(leader.Disk, leader.LogDirectory)
            : DataFiles.Snapshots(leader.Disk, SimServer.Directory).TakeLast(1);
        foreach (var path in files.Select(file => file.Path))
        {
            var used = leader.Disk.Get(path).AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
            if (used > 0)
                leader.Disk.FlipBit(path, _simulation.Random.Next(8 * used));
        }

        if (Fault == LastingFault.DamagedSnapshot)
            _ = learner.TryLoseFiles(_simulation);
        learner.Start();
        AwaitService([learner], "the leader's files were damaged");
    }

    private void AwaitService(IReadOnlyList<SimServer> servers, string after)
    {
        if (!_simulation.RunUntil(() => servers.All(server => server.ServesChanges), Timeout))
            _simulation.Report($"not all servers serve {Timeout} ms after {after}");
    }
}
