using Quoll.Core;
using Quoll.Core.Election;

namespace Quoll.Simulator;

/// <summary>The datagrams of <c>electionAlg=0</c>. Some are lost, some come twice, and some come too late.</summary>
internal sealed class SimDatagrams(Simulation simulation, Func<long, long, bool> isOpen)
{
    /// <summary>Looks up all names at intervals, as the real server does, until this life of the server ends.</summary>
    public void KeepLookingUp(SimServer server, int life) => simulation.After(SimElectionPort.ResolveTime * 1000L, () =>
    {
        if (life != server.Life)
            return;
        foreach (var member in simulation.Config.Members.Values)
            simulation.Network.Names.Knows(server, member.Addresses.Select(address => address.Host));
        KeepLookingUp(server, life);
    });

    public void Take(SimServer from, in PeerEffect effect, byte[] bytes)
    {
        if (effect.Kind == PeerEffectKind.Answer && ElectionAnswer.TryRead(bytes, out var answer))
            simulation.Say($"{from.Id} answers {effect.Asker}: {answer.State}, {answer.Vote}");
        var to = effect.Asker is long asker ? asker : effect.Server;

        // A question needs the address of a name, which the server then remembers.
        var hosts = simulation.Config.Members[to].Addresses.Select(address => address.Host);
        if ((effect.Kind == PeerEffectKind.Ask && !simulation.Network.Names.Knows(from, hosts)) || simulation.Chance(0.05))
            return;
        Send(from.Id, to, bytes);
        if (simulation.Chance(0.03))
            Send(from.Id, to, bytes);
    }

    private void Send(long from, long to, byte[] bytes)
    {
        if (!isOpen(from, to))
            return;
        var latest = simulation.Random.Next(100) switch { < 2 => 3_000_000, < 8 => 300_000, _ => 1_500 };
        simulation.After(simulation.Between(50, latest), () =>
        {
            if (isOpen(from, to))
                simulation.ServerOf(to).Do(peer => peer.OnDatagram(bytes, from));
        });
    }
}
