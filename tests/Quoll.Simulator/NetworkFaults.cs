namespace Quoll.Simulator;

/// <summary>Faults of the connections between servers. Each method returns the name of its fault.</summary>
internal sealed class NetworkFaults(Simulation simulation)
{
    private IReadOnlyList<SimServer> Servers => simulation.Servers;

    /// <summary>Messages are lost without a sign, in one direction or both.</summary>
    public string Silence(SimServer server)
    {
        var way = simulation.Random.Next(4);
        foreach (var other in way == 3 ? [Any()] : Servers)
        {
            if (way != 1)
                simulation.Network.Mute(server, other);
            if (way is 1 or 2)
                simulation.Network.Mute(other, server);
        }

        HealAfter(50, 4_000);
        return way switch { 0 => "sends blocked", 1 => "receives blocked", 2 => "all traffic blocked", _ => "one direction blocked" };
    }

    /// <summary>
    /// A learner reconnects again and again while its leader has not committed what it sent before: all other disks are slow.
    /// </summary>
    public string BreakLinks(SimServer server)
    {
        var other = Any();
        foreach (var slow in Servers.Where(each => each != other))
        {
            slow.Lanes.Slowness = simulation.Random.Next(20, 200);
            simulation.After(simulation.Between(300_000, 1_500_000), () => slow.Lanes.Slowness = 1);
        }

        for (var count = simulation.Random.Next(3, 10); count > 0; count--)
            simulation.After(simulation.Between(0, 1_000_000), () => simulation.Network.Reset(server, other));
        return "links reset, disks slow";
    }

    /// <summary>
    /// When the process continues, its last messages from the others seem recent, but they have received nothing from it.
    /// </summary>
    public string WakeAlone(SimServer server)
    {
        server.Pause(simulation.Between(500_000, 950_000));
        simulation.After(simulation.Between(5_000, 120_000), () =>
        {
            foreach (var other in Servers)
            {
                simulation.Network.Mute(server, other);
                simulation.Network.Mute(other, server);
            }
        });
        HealAfter(1_500, 4_000);
        return "isolated while paused";
    }

    /// <summary>
    /// Delays all that the server sends. It then arrives at once, partly over connections that break at the same time.
    /// </summary>
    public string HearLate(SimServer server)
    {
        foreach (var other in Servers)
            simulation.Network.Mute(server, other);
        simulation.After(simulation.Between(50_000, 1_000_000), () =>
        {
            simulation.Network.Heal();
            foreach (var other in Servers.Where(_ => simulation.Chance(0.5)))
                simulation.After(simulation.Between(0, 20_000), () => simulation.Network.Reset(server, other));
        });
        return "sends delayed, links reset";
    }

    private SimServer Any() => Servers[simulation.Random.Next(Servers.Count)];

    private void HealAfter(int least, int max) =>
        simulation.After(simulation.Between(least * 1000, max * 1000), simulation.Network.Heal);
}
