using Quoll.Core.Election;

namespace Quoll.Simulator;

/// <summary>
/// One server has trouble for seconds, and everything else works. The others are a quorum, and must continue to serve. A server whose disk
/// accepts no writes must not keep its clients.
/// </summary>
internal sealed class Endurance(Simulation simulation, Func<int> answered)
{
    private const int Timeout = 20_000;

    /// <summary>Milliseconds within which the others must notice the failure and have a leader.</summary>
    public const int Notice = 6_000;

    private const int Watched = 3_000;

    public void Run()
    {
        var committed = simulation.Ledger.LastCommitted;
        if (!simulation.RunUntil(() => IsWhole(committed), Timeout))
        {
            simulation.Report($"not all servers serve {Timeout} ms after the last fault, before a single server fails");
            return;
        }

        var leader = simulation.Servers.First(Leads);
        var ailing = simulation.Chance(0.5) ? leader : simulation.Servers[simulation.Random.Next(simulation.Servers.Count)];
        if (!simulation.IsQuorum(simulation.Servers.Where(server => server != ailing).Select(server => server.Id)))
            return;
        var (what, begin, end) = Ailment(ailing);
        simulation.Say($"only {ailing.Id} has trouble: {what}");
        begin();
        simulation.Run(Notice);
        var (commits, answers) = (simulation.Ledger.Committed.Count, answered());
        simulation.Run(Watched);
        if (simulation.Violations.Count > 0)
            return;
        if (what == AddressFaults.Moved && !simulation.Traits.HistoryIsSlow && !ailing.ServesChanges)
            simulation.Report($"server {ailing.Id} does not serve {Notice + Watched} ms after it moved to an address that it announces");
        if (answered() == answers)
            simulation.Report($"no client gets a reply for {Watched} ms, though only server {ailing.Id} has trouble: {what}");

        // If clients tell each other of changes, only two of them write, and both may be silent for a while.
        if (simulation.Traits is { ClientsOnlyRead: false, ClientsTellEachOther: false } && simulation.Ledger.Committed.Count == commits)
            simulation.Report($"nothing is committed for {Watched} ms, though only server {ailing.Id} has trouble: {what}");
        var stuck = ailing.Lanes.StuckSince is { } since && simulation.Now - since > Notice * 1000;
        if (stuck && !simulation.Traits.ClientsOnlyRead && ailing.Peer is { Serves: true })
            simulation.Report($"server {ailing.Id} still serves clients, though {what}");
        end();
    }

    // On a slow line, a server may serve long before it has all changes.
    private bool IsWhole(long committed) => simulation.Servers.Any(Leads) && simulation.Servers.All(
        server => server.ServesChanges && simulation.Ledger.LastOf(server.Peer!.LastProcessed.Value) >= committed);

    private static bool Leads(SimServer server) => server.Peer is { State: ServerState.Leading or null };

    private (string What, Action Begin, Action End) Ailment(SimServer server) => simulation.Random.Next(6) switch
    {
        _ when simulation.Traits.SplitsPackets && simulation.Chance(0.5) => NetworkIsDown(server),
        _ when simulation.Traits.AddressesChange => new AddressFaults(simulation).AilmentOf(server),
        0 => ("its disk hangs", () => server.Lanes.IsHung = true, () => server.Lanes.IsHung = false),
        1 => ("its disk is full", () => server.Disk.Capacity = server.Disk.Used, () => server.Disk.Capacity = long.MaxValue),
        2 => ("it is down", server.Crash, server.Start),
        4 => ("its quorum port is closed", () => simulation.Network.CloseQuorumPort(server), simulation.Network.Heal),
        3 => ("it is paused", () => server.Pause((Notice + Watched) * 1000L), () => { }),
        _ => NetworkIsDown(server),
    };

    private (string What, Action Begin, Action End) NetworkIsDown(SimServer server) =>
        ("its network is down", () => Silence(server), simulation.Network.Heal);

    private void Silence(SimServer server)
    {
        foreach (var other in simulation.Servers)
        {
            simulation.Network.Mute(server, other);
            simulation.Network.Mute(other, server);
        }
    }
}
