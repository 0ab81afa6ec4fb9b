using System.Text;
using Quoll.Simulator.Clients;

namespace Quoll.Simulator;

/// <summary>
/// Servers fall silent, and no connection is closed. If the leader has vanished, the others must soon have another one. If it only stands
/// still for a moment, or if something else has failed, an election is not needed, and each one is a violation.
/// </summary>
public sealed class SilenceRun
{
    private const int Rounds = 10;
    private const int Timeout = 30_000;

    /// <summary>The time (ms) within which the others must acknowledge changes. Without <c>leaderTimeout</c>, it takes longer.</summary>
    private const int UntilReplaced = 800;

    private readonly Simulation _simulation;
    private readonly List<Scribe> _scribes;

    public SilenceRun(int seed)
    {
        _simulation = new Simulation(seed, servers: seed % 3 == 0 ? 5 : 3);
        _scribes = [.. Servers.Select(server => new Scribe(_simulation, server, $"s{server.Id}", rest: 30_000))];
    }

    /// <summary>The events of the run, one line each.</summary>
    public IReadOnlyList<string> Trace => _simulation.Trace;

    /// <inheritdoc cref="Simulation.Reached"/>
    public IReadOnlySet<Enum> Reached => _simulation.Reached;

    /// <inheritdoc cref="SentBytes"/>
    public ulong Hash => _simulation.Sent.Hash;

    private IReadOnlyList<SimServer> Servers => _simulation.Servers;

    private int TimesOutvoted =>
        Trace.Count(line => line.EndsWith("a quorum has elected another leader", StringComparison.Ordinal));

    /// <summary>Returns the violations.</summary>
    public IReadOnlyList<string> Run()
    {
        foreach (var server in Servers)
            server.Start();
        _scribes.ForEach(scribe => scribe.Begin());
        for (var round = 0; round < Rounds && _simulation.Violations.Count == 0; round++)
        {
            if (Settle() is not { } leader)
                break;
            if (_simulation.Chance(0.25))
                LoseLeader(leader);
            else
                Annoy(leader);
            Mend();
        }

        if (_simulation.Violations.Count == 0 && Settle() is not null)
            CheckChanges();
        return _simulation.Violations;
    }

    // Returns the leader once all others follow it.
    private SimServer? Settle()
    {
        if (!_simulation.RunUntil(IsWhole, Timeout))
            _simulation.Report($"not all servers follow a leader {Timeout} ms after the last fault");
        _simulation.Run(_simulation.Random.Next(300, 900));
        return Servers.FirstOrDefault(Leads);
    }

    // While a slow line still carries history, learners receive something, even if its sender has vanished.
    private bool IsWhole() => !_simulation.Network.SendsHistory && Servers.Any(leader => Leads(leader)
        && Others(leader).All(server => server.Peer?.Follows == leader.Id && server.PausedUntil <= _simulation.Now));

    private void Mend()
    {
        _simulation.Network.Heal();
        foreach (var server in Servers)
        {
            server.Lanes.IsHung = false;
            server.Start();
        }
    }

    private void LoseLeader(SimServer leader)
    {
        _simulation.Say($"the leader {leader.Id} vanishes");
        var way = _simulation.Random.Next(3);
        if (way == 0)
            leader.Pause(3_000_000);
        else
            Silence(leader, Others(leader), alsoBack: way == 1);
        var (written, outvoted) = (Written(leader), TimesOutvoted);

        // A late vote can reach one voter before it decides, and the others after that. Then they need another round.
        if (!WritesGoOn() && (TimesOutvoted == outvoted || !WritesGoOn()))
            _simulation.Report($"no change is acknowledged {UntilReplaced} ms after the leader {leader.Id} has vanished");
        _simulation.Run(_simulation.Random.Next(3_000));

        bool WritesGoOn() =>
            _simulation.RunUntil(() => Written(leader) > written + 1 && Others(leader).Any(Leads), UntilReplaced);
    }

    private void Annoy(SimServer leader)
    {
        var (epoch, follower) = (leader.Peer!.LeadsInEpoch, Others(leader).OrderBy(_ => _simulation.Random.Next()).First());
        var roles = Servers.Sum(server => server.Tenure);
        var (what, isShort) = Annoyance(leader, follower);
        _simulation.Say($"no reason for an election: {what}");
        _simulation.Run(_simulation.Random.Next(1_500, 3_000));
        Mend();
        _simulation.Run(1_000);
        if (leader.Peer?.LeadsInEpoch != epoch)
            _simulation.Report($"an election was not needed: {what}");
        else if (isShort && Servers.Sum(server => server.Tenure) != roles)
            _simulation.Report($"a follower has left its leader too early: {what}");
    }

    // Returns what has happened, and whether it is so short that no server should lose its role.
    private (string What, bool IsShort) Annoyance(SimServer leader, SimServer follower)
    {
        var isShort = _simulation.Chance(0.5);
        switch (_simulation.Random.Next(8))
        {
            case 0:
                leader.Pause(_simulation.Between(20_000, 70_000));
                return ("the leader stands still for a moment", true);
            case 1:
                follower.Pause(_simulation.Between(50_000, 2_000_000));
                return ($"follower {follower.Id} stands still", false);
            case 2:
                Silence(leader, [follower], alsoBack: _simulation.Chance(0.5));
                if (isShort)
                    _simulation.After(_simulation.Between(200_000, 400_000), _simulation.Network.Heal);
                return ($"follower {follower.Id} receives nothing from the leader", isShort);
            case 3:
                Silence(follower, [leader], alsoBack: false);
                return ($"the leader receives nothing from follower {follower.Id}", false);
            case 4:
                Silence(follower, Servers, alsoBack: true);
                return ($"follower {follower.Id} is cut off", false);
            case 5:
                Silence(leader, Servers, alsoBack: _simulation.Chance(0.5));
                _simulation.After(_simulation.Between(20_000, 70_000), _simulation.Network.Heal);
                return ("the leader's messages are delayed", true);
            case 6:
                var milliseconds = _simulation.Random.Next(100, 700);
                foreach (var other in Others(leader))
                    other.Pause(milliseconds * 1_000);
                return ("all followers stand still", milliseconds < 450);
            default:
                leader.Lanes.IsHung = true;
                _simulation.After(_simulation.Between(100_000, 700_000), () => leader.Lanes.IsHung = false);
                return ("the leader's disk hangs for a moment", true);
        }
    }

    private void Silence(SimServer from, IEnumerable<SimServer> to, bool alsoBack)
    {
        foreach (var other in to)
        {
            _simulation.Network.Mute(from, other);
            if (alsoBack)
                _simulation.Network.Mute(other, from);
        }
    }

    private IEnumerable<SimServer> Others(SimServer than) => Servers.Where(server => server != than);

    private static bool Leads(SimServer server) => server.Peer is { Serves: true, LeadsInEpoch: not null };

    private int Written(SimServer except) => Others(except).Sum(server => _scribes[(int)server.Id - 1].Acknowledged.Count);

    // No acknowledged change is lost, whoever led when it was made.
    private void CheckChanges()
    {
        _scribes.ForEach(scribe => scribe.Stop());
        _simulation.Run(1_000);
        foreach (var server in Servers)
        {
            var tree = server.Read().Database.Tree;
            if (_scribes.SelectMany(scribe => scribe.Acknowledged).FirstOrDefault(path => tree.Find(Encoding.UTF8.GetBytes(path)) == 0)
                is { } lost)
                _simulation.Report($"server {server.Id} lacks {lost}, which was acknowledged");
        }
    }
}
