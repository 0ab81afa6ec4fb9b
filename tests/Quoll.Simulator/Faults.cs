using Quoll.Core;
using Quoll.Core.Election;
using Quoll.Storage;

namespace Quoll.Simulator;

/// <summary>Injects faults. Half of them hit the leader, where they do most harm.</summary>
internal sealed class Faults(Simulation simulation, IReadOnlyList<IInterruptible> clients)
{
    private readonly Ambushes _ambushes = new(simulation);
    private readonly AddressFaults _addresses = new(simulation);
    private readonly NetworkFaults _network = new(simulation);
    private static readonly DiskEffectKind[] Effects = Enum.GetValues<DiskEffectKind>();

    /// <summary>The number of injected faults, by name.</summary>
    public SortedDictionary<string, int> Injected { get; } = new(StringComparer.Ordinal);

    public DiskDamage Damage { get; } = new(simulation);

    private IReadOnlyList<SimServer> Servers => simulation.Servers;

    public void Inject()
    {
        var leader = Servers.FirstOrDefault(each => each.Peer is { State: ServerState.Leading });
        var server = leader is not null && simulation.Chance(0.5) ? leader : Any();
        if (simulation.Traits.ClientsTellEachOther && simulation.Chance(0.3))
        {
            Count(_network.WakeAlone(leader ?? server));
            return;
        }

        if (simulation.Traits.AddressesChange && simulation.Chance(0.2))
        {
            Count(_addresses.Inject(server));
            return;
        }

        if (Damage.IsPossible && simulation.Chance(0.2))
        {
            Damage.Inject(Count);
            return;
        }

        if (simulation.Traits.AuditLogStalls && simulation.Chance(0.2))
            StallAuditLog(Any());
        if (simulation.Traits.SendsInvalidPackets && simulation.Chance(0.2))
        {
            Count("invalid packet");
            simulation.Network.SendInvalidPacket();
        }

        if (simulation.Chance(0.15))
        {
            Maintain(server, leader);
            return;
        }

        var roll = simulation.Random.Next(33);
        if (roll <= 18)
            Harm(server, leader, roll);
        else
            HarmAtMoment(server, roll);
    }

    // Half of these steps run into an ambush.
    private void Maintain(SimServer server, SimServer? leader)
    {
        if (simulation.Chance(0.5))
            _ambushes.LieInWait();
        switch (simulation.Random.Next(5))
        {
            case 0 or 1:
                Count("orderly stop");
                server.Stop(() => Restart(server, 1, 1_000));
                break;
            case 2 or 3:
                Count("handover");
                var next = Any().Id;
                leader?.Do(
                    peer => simulation.Say($"{leader.Id} hands over to {next}: {peer.HandOver(next) ?? "begun"}"));
                break;
            default:
                Count("connections shed");
                server.Do(peer => peer.Shed(50));
                break;
        }
    }

    private void Harm(SimServer server, SimServer? leader, int roll)
    {
        switch (roll)
        {
            case 0 or 1 or 2:
                Count("crash");
                Crash(server, 310, 2_000);
                break;
            case 3 or 4 or 5:
                FailDisk(server);
                break;
            case 6 or 7:
                CrashInEffect(server);
                break;
            case 8:
                SlowDisk(server);
                break;
            case 9:
                Count("isolated");
                simulation.Network.Part(server, Servers);
                HealAfter(50, 3_000);
                break;
            case 10:
                Count("two servers disconnected");
                simulation.Network.Part(server, [Any()]);
                HealAfter(50, 1_000);
                break;
            case 11 or 12 or 13:
                Count(_network.Silence(server));
                break;
            case 14:
                LosePowerOfAll(leader);
                break;
            case 15:
                // If the server leads, no other disk has its last proposals.
                Count("isolated, then crash");
                simulation.Network.Part(server, Servers);
                simulation.After(simulation.Between(1_000, 100_000), () => Crash(server, 310, 2_000));
                HealAfter(100, 1_000);
                break;
            case 16:
                // Down for so long that the logs of the others no longer reach back to its last transaction.
                Count("long outage");
                Crash(server, 4_000, 8_000);
                break;
            default:
                Count("process paused");
                server.Pause(simulation.Between(100_000, 3_000_000));
                break;
        }
    }

    private void HarmAtMoment(SimServer server, int roll)
    {
        switch (roll)
        {
            case 19 or 20:
                StrikeWhoComesToLead();
                break;
            case 21 or 22:
                Count("ambush");
                _ambushes.LieInWait();
                if (simulation.Chance(0.5))
                    Unsettle(server);
                break;
            case 23 or 24:
                Count("leaders fail in a row");
                _ambushes.LeadersFall(server);
                break;
            case 25:
                Count(simulation.Chance(0.5) ? _network.BreakLinks(server) : _network.HearLate(server));
                break;
            case 26:
                Count(_network.WakeAlone(server));
                break;
            case 27:
                Count("process killed");
                server.Kill();
                Restart(server, 1, 1_000);
                break;
            case 28 or 29:
                DeleteFiles();
                break;
            case 30:
                FillDisk(server);
                break;
            case 31:
                Count("disk hangs");
                server.Lanes.IsHung = true;
                simulation.After(simulation.Between(500_000, 5_000_000), () => server.Lanes.IsHung = false);
                break;
            default:
                InterruptClients();
                break;
        }
    }

    /// <summary>
    /// The disk of one server is replaced while it is down. A server that has never served yet looks like a new one, and keeps its disk.
    /// </summary>
    public void ReplaceDisk()
    {
        var server = Any();
        server.Crash();
        if (server.TryLoseFiles(simulation))
            Count("disk replaced");
        Restart(server, 310, 3_000);
    }

    /// <summary>Cancels pending faults, and repairs all disks.</summary>
    public void End()
    {
        _ambushes.End();
        _addresses.End();
        Damage.End();
        foreach (var server in Servers)
        {
            server.Disk.WritesLeft = server.Disk.SyncsLeft = server.Disk.NamesLeft = null;
            server.Lanes.CrashIn = null;
            server.Lanes.Slowness = 1;
            server.Lanes.IsHung = false;
            server.Disk.Capacity = long.MaxValue;
        }
    }

    // Does what Apache's zkCleanup.sh does, on all servers at once, as a cron job would. The servers are not notified.
    private void DeleteFiles()
    {
        Count("files deleted by a cron job");
        foreach (var server in Servers)
        {
            var keep = simulation.Random.Next(1, 4) + (simulation.Traits.LosesLog ? 1 : 0);   // a copy of a snapshot counts, too
            try
            {
                var removed = Retention.Purge(server.Disk, SimServer.Directory, server.LogDirectory, keep);
                simulation.Say($"{removed.Count} files of {server.Id} are deleted");
            }
            catch (IOException e)
            {
                simulation.Say($"cannot delete files of {server.Id}: {e.Message}");
            }
        }
    }

    private void FillDisk(SimServer server)
    {
        Count("disk full");
        simulation.Say($"the disk of {server.Id} is full");
        server.Disk.Capacity = server.Disk.Used + simulation.Random.Next(20_000);
        simulation.After(simulation.Between(500_000, 5_000_000), () => server.Disk.Capacity = long.MaxValue);
    }

    private void StallAuditLog(SimServer server)
    {
        Count("audit log stalls");
        simulation.Say($"the audit log of {server.Id} stalls");
        server.Do(peer => peer.OnAuditCapacity(false));
        simulation.After(simulation.Between(10_000, 2_000_000), () => server.Do(peer => peer.OnAuditCapacity(true)));
    }

    private void InterruptClients()
    {
        Count("clients lose their connections");
        foreach (var client in clients.Where(_ => simulation.Chance(0.5)))
            client.Interrupt();
    }

    private SimServer Any() => Servers[simulation.Random.Next(Servers.Count)];

    private void Count(string fault) => Injected[fault] = Injected.GetValueOrDefault(fault) + 1;

    private void Crash(SimServer server, int least, int max)
    {
        server.Crash();
        Restart(server, least, max);
    }

    private void Restart(SimServer server, int least, int max) =>
        simulation.After(simulation.Between(least * 1000, max * 1000), server.Start);

    private void HealAfter(int least, int max) =>
        simulation.After(simulation.Between(least * 1000, max * 1000), simulation.Network.Heal);

    private void FailDisk(SimServer server)
    {
        Count("disk fails");
        var left = simulation.Random.Next(4);
        switch (simulation.Random.Next(3))
        {
            case 0:
                server.Disk.WritesLeft = left;
                break;
            case 1:
                server.Disk.SyncsLeft = left;
                break;
            default:
                server.Disk.NamesLeft = left;
                break;
        }

        simulation.After(300_000, () => server.Disk.WritesLeft = server.Disk.SyncsLeft = server.Disk.NamesLeft = null);
        Restart(server, 310, 2_000);
    }

    // Some kinds are rare. A short network failure makes the server save epochs or load its history again.
    private void CrashInEffect(SimServer server)
    {
        var kind = Effects[simulation.Random.Next(Effects.Length)];
        Count("power lost during " + kind);
        simulation.Say($"{server.Id} will lose power during {kind}");
        server.Lanes.CrashIn = kind;
        if (kind >= DiskEffectKind.SaveAcceptedEpoch)
            simulation.After(simulation.Between(1_000, 50_000), () => Unsettle(server));
        for (var after = 1; after <= 4; after++)
            Restart(server, after * 1_000, after * 1_500);
    }

    // Isolates the server for a short time, so that it must find its leader again.
    private void Unsettle(SimServer server)
    {
        simulation.Network.Part(server, Servers);
        HealAfter(5, 200);
    }

    // Restarts all servers but one. The next leader crashes while it takes over.
    private void StrikeWhoComesToLead()
    {
        Count("new leader crashes");
        var left = Any();
        foreach (var each in Servers.Where(each => each != left))
            Crash(each, 310, 700);
        WaitForWhoComesToLead(1_500);
    }

    private void WaitForWhoComesToLead(int milliseconds)
    {
        if (Servers.FirstOrDefault(each => each.Peer is { State: ServerState.Leading, Serves: false }) is { } begins)
            simulation.After(simulation.Between(0, 15_000), () => Crash(begins, 500, 2_000));
        else if (milliseconds > 0)
            simulation.After(1_000, () => WaitForWhoComesToLead(milliseconds - 1));
    }

    private void SlowDisk(SimServer server)
    {
        Count("slow disk");
        simulation.Say($"the disk of {server.Id} is slow");
        server.Lanes.Slowness = simulation.Random.Next(5, 60);
        simulation.After(simulation.Between(500_000, 4_000_000), () => server.Lanes.Slowness = 1);
    }

    private void LosePowerOfAll(SimServer? leader)
    {
        Count("power lost by all");
        foreach (var each in Servers)
        {
            if (each == leader)
                Crash(each, 1_500, 5_000);
            else
                Crash(each, 310, 1_000);
        }
    }
}
