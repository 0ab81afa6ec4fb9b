using Quoll.Simulator.Checks;
using Quoll.Simulator.Clients;

namespace Quoll.Simulator.Slow;

/// <summary>The clients of a <see cref="SlowRun"/>, and the checks of the service that they get.</summary>
internal sealed class SlowWorld
{
    private const int Timeout = 90_000;
    private const int BulkValueSize = 10_000;

    /// <summary>A read needs no other server and no disk, so it only waits for steps.</summary>
    private const int MaxReadMs = 700;

    private readonly Simulation _simulation;
    private readonly List<SessionHolder> _holders;
    private readonly List<Writer> _writers;

    public SlowWorld(Simulation simulation)
    {
        _simulation = simulation;
        SimServer?[] homes = [.. Servers, null, null, null, null];
        Readers = [.. homes.Select(home => new SteadyClient(simulation, AnyTimeout(), home))];
        _holders = [.. Enumerable.Range(0, 16).Select(_ => new SessionHolder(simulation, AnyTimeout(), moves: true))];
        _writers = [.. Enumerable.Range(0, 3).Select(number => new Writer(simulation, number, maxPause: 600_000))];
    }

    public List<SteadyClient> Readers { get; }

    /// <summary>The readers that may be disturbed until the next <see cref="Settle"/>.</summary>
    public HashSet<SteadyClient> Excused { get; } = [];

    private IReadOnlyList<SimServer> Servers => _simulation.Servers;

    private Writer BulkWriter => _writers[0];

    public void Begin()
    {
        Readers.ForEach(reader => reader.Begin());
        _holders.ForEach(holder => holder.Begin());
        _writers.ForEach(writer => writer.Begin());
        KeepMovingWriters();
    }

    public void End()
    {
        _writers.ForEach(writer => writer.Stop());
        _simulation.Run(3_000);
        WriterChecker.Check(_simulation, _writers, hasLocalSessions: false);
    }

    /// <summary>Repairs all but the distances. Returns the leader once all are served; null after violations.</summary>
    public SimServer? Settle()
    {
        _simulation.Network.Heal();
        foreach (var server in Servers)
        {
            (server.Lanes.SyncTime, server.Cost.Slowness, server.Disk.Capacity) = (0, 1, long.MaxValue);
            LinesOf(server).ForEach(line => line.Rate = SimLine.FullRate);
            server.Start();
        }

        for (var look = 0; look < 2; look++)
        {
            _simulation.Run(1_000);
            var (since, committed) = (_simulation.Now, _simulation.Ledger.LastCommitted);
            Await(() => AllServe(committed) && AreServed(Readers, since), Timeout, "not all clients are served");
        }

        Excused.Clear();
        _simulation.Ledger.Promises.Reported.OnRepaired();
        return _simulation.Violations.Count == 0 ? _simulation.Ledger.Leader() : null;
    }

    /// <summary>The lines to and from a server.</summary>
    public List<SimLine> LinesOf(SimServer server) =>
    [
        .. Servers.Select(other => _simulation.Network.LineOf(server, other)),
        .. Servers.Select(other => _simulation.Network.LineOf(other, server)),
    ];

    public static bool AreServed(IEnumerable<SteadyClient> readers, long since) =>
        readers.All(reader => reader.Open is not null && reader.ServedAt > since);

    // A server refuses a client that has seen a later change than it has applied. The writer then picks any server.
    public void MoveBulkWriter(SimServer server)
    {
        var deadline = _simulation.Now + (Timeout * 1000L);
        do
        {
            BulkWriter.MoveTo(server);
            Await(() => BulkWriter.Open is not null, Timeout, "a writer is not connected");
            Require(_simulation.Now < deadline, $"server {server.Id} keeps refusing a writer");
        }
        while (BulkWriter.Open?.Server != server.Id && _simulation.Violations.Count == 0);
    }

    public void WriteBulk(int bytes) => BulkWriter.SendBulk(bytes / BulkValueSize, BulkValueSize);

    /// <summary>Opens sessions at a server, two in a millisecond, and returns them once their clients died.</summary>
    public List<long> AbandonSessions(SimServer server, int count)
    {
        var clients = new List<DyingClient>();
        for (var i = 0; i < count; i++)
            _simulation.After(i * 500L, () => clients.Add(new DyingClient(_simulation, server)));
        _simulation.Run(count / 2);
        Await(() => clients.TrueForAll(client => client is { IsDead: true, Session: not 0 }), Timeout, "no session");
        return clients.ConvertAll(client => client.Session);
    }

    /// <summary>Runs until a condition holds, and reports a violation if it does not in time.</summary>
    public void Await(Func<bool> condition, int milliseconds, string otherwise) =>
        Require(_simulation.RunUntil(condition, milliseconds), $"{otherwise} after {milliseconds} ms");

    /// <summary>Reports only a first violation, because time stands still after it.</summary>
    public void Require(bool condition, string otherwise)
    {
        if (!condition && _simulation.Violations.Count == 0)
            _simulation.Report(otherwise);
    }

    /// <summary>Lets time pass in which no role may end, no connection may close, and no read may wait.</summary>
    public void RunUndisturbed(int milliseconds, Func<bool>? until = null)
    {
        var tenures = Servers.Sum(server => server.Tenure);
        for (var passed = 0; passed < milliseconds && _simulation.Violations.Count == 0; passed += 50)
        {
            _simulation.Run(50);
            if (until?.Invoke() == true)
                return;
            Require(Servers.Sum(server => server.Tenure) == tenures, "a role ends, although no server is silent");
            if (Readers.Find(IsDisturbed) is { } reader)
                Require(false, $"{reader} is disconnected or waits for a read, although no server is silent");
        }
    }

    private bool IsDisturbed(SteadyClient reader) =>
        (reader.Open is null || reader.Waits > MaxReadMs) && !Excused.Contains(reader);

    private bool AllServe(long committed) => _simulation.Ledger.Leader() is { } leader && Servers.All(server =>
        server.ServesChanges && server.Mirror.Epoch == leader.Mirror.Epoch
        && server.Peer!.LastProcessed.Value >= committed);

    private int AnyTimeout() => _simulation.AnyOf([4_000, 4_000, 10_000, 30_000]);

    private void KeepMovingWriters() => _simulation.After(_simulation.Between(200_000, 5_000_000), () =>
    {
        _simulation.AnyOf(_writers[1..]).MoveTo(_simulation.AnyOf(Servers));
        KeepMovingWriters();
    });
}
