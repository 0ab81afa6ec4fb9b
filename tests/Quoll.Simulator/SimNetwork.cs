using Quoll.Core;
using Quoll.Core.Election;
using Quoll.Core.Quorum;
using Quoll.Core.Zab;
using Quoll.Simulator.Slow;

namespace Quoll.Simulator;

/// <summary>One side of a connection between the quorum ports of two servers.</summary>
internal sealed class SimLinkEnd(SimServer server)
{
    public SimServer Server { get; } = server;

    public int Life { get; } = server.Life;

    public Link? Link { get; set; }

    public SimLinkEnd Other { get; set; } = null!;

    public List<byte> Inbox { get; } = [];

    public bool Closed { get; set; }

    /// <summary>A part of the history is being sent. Later messages wait for it.</summary>
    public bool IsReading { get; set; }

    public Queue<Action> Waiting { get; } = new();

    /// <summary>The arrival time of the last message that is under way to this side.</summary>
    public long LastArrival { get; set; }

    /// <summary>The bytes that have arrived, and wait for a step of the server.</summary>
    public int Arrived { get; set; }

    public int Unread => Arrived + Inbox.Count;

    /// <summary>In the slow world, this side sends nothing before this time, as after lost segments.</summary>
    public long StalledUntil { get; set; }
}

/// <summary>
/// The network between servers. It delays messages, and it fails in two ways. Either connections break, and both sides are notified, as
/// when a machine refuses them. Or messages are blocked silently, in one direction or both, as when a cable is cut. Then they wait, as in
/// TCP, until the network is repaired or the connection is closed. In the slow world, bytes first pass a
/// <see cref="SimLine"/>.
/// </summary>
internal sealed class SimNetwork
{
    /// <summary>The longest time (µs) for which a closed connection may still send queued messages.</summary>
    private const int CloseTimeout = 5_000_000;

    private readonly Simulation _simulation;
    private readonly SimElectionPort _election;
    private readonly SimDatagrams _datagrams;
    private readonly SimHistorySender _history;
    private readonly OtherMakes _otherMakes;
    private readonly List<SimLinkEnd> _ends = [];
    private readonly HashSet<(long, long)> _blocked = [];
    private readonly HashSet<(long, long)> _mute = [];
    private readonly HashSet<long> _closedPorts = [];
    private readonly List<(SimLinkEnd To, Action What)> _held = [];
    private readonly Dictionary<(long, long), SimLine> _lines = [];

    public SimNetwork(Simulation simulation)
    {
        _simulation = simulation;
        Names = new SimNames(simulation);
        _election = new SimElectionPort(simulation, Names, CanReach, IsMute);
        _datagrams = new SimDatagrams(simulation, Open);
        _history = new SimHistorySender(simulation, Send, Transmit, Break);
        _otherMakes = new OtherMakes(simulation, _history);
    }

    /// <summary>True while a server sends another a part of its history.</summary>
    public bool CarriesHistory => _ends.Exists(end => end is { IsReading: true, Closed: false } && end.Life == end.Server.Life);

    public SimNames Names { get; }

    /// <summary>A learner is being sent a part of the history.</summary>
    public bool SendsHistory => _ends.Exists(end => end.IsReading);

    /// <inheritdoc cref="SimElectionPort.OnMembers"/>
    public void OnMembers(SimServer server, IEnumerable<Member> members) => _election.OnMembers(server, members);

    public SimLine LineOf(SimServer from, SimServer to) => LineOf(from.Id, to.Id);

    /// <summary>The time (µs) that the distance between two servers adds to each message.</summary>
    public int DelayOf(long from, long to) => _simulation.IsSlow ? LineOf(from, to).Delay : 0;

    /// <summary>Runs an action when all bytes that were transmitted so far have left this side.</summary>
    public void WhenSent(SimLinkEnd end, Action then)
    {
        if (_simulation.IsSlow)
            LineOf(end.Server, end.Other.Server).Send(end, [], then);
        else
            then();
    }

    /// <summary>Breaks one connection, or stalls one of its directions for up to so many microseconds.</summary>
    public void HarmOneLink(int maxStall)
    {
        if (_ends.Count == 0)
            return;
        var end = _simulation.AnyOf(_ends);
        var stall = _simulation.Chance(0.7) ? _simulation.Between(1, maxStall) : 0;
        var harm = stall > 0 ? $"stalls for {stall / 1000} ms" : "breaks";
        _simulation.Say($"a connection from {end.Server.Id} to {end.Other.Server.Id} {harm}");
        end.StalledUntil = _simulation.Now + stall;
        if (stall == 0)
            Break(end);
    }

    /// <summary>Sends a packet of an unknown type on any connection, between two other packets.</summary>
    public void SendInvalidPacket()
    {
        if (_ends.Count == 0)
            return;
        var end = _simulation.AnyOf(_ends);
        _simulation.Say($"{end.Server.Id} sends {end.Other.Server.Id} an invalid packet");

        // The type, the zxid, and the lengths of data and identities are all -1.
        Send(end, [.. Enumerable.Repeat(byte.MaxValue, 20)]);
    }

    public void OnStarted(SimServer server)
    {
        if (_simulation.Election == ElectionAlgorithm.Fast)
            _election.OnStarted(server);
        else
            _datagrams.KeepLookingUp(server, server.Life);
    }

    public void OnStopped(SimServer server)
    {
        foreach (var end in _ends.Where(end => end.Server == server).ToList())
        {
            if (_simulation.IsSlow)
                HangUp(end);
            else
                Break(end);
        }

        _election.OnStopped(server);
    }

    /// <summary>Disconnects a server from some others. Messages under way are lost, and both sides are notified.</summary>
    public void Part(SimServer server, IEnumerable<SimServer> others)
    {
        foreach (var other in others.Where(other => other != server))
        {
            _simulation.Say($"{server.Id} and {other.Id} are disconnected");
            _blocked.Add((server.Id, other.Id));
            foreach (var end in _ends.Where(end => end.Server == server && end.Other.Server == other).ToList())
                Break(end);
            _election.Part(server, other);
        }
    }

    /// <summary>Breaks the connections between the quorum ports of two servers. They can reconnect at once.</summary>
    public void Reset(SimServer server, SimServer other)
    {
        _simulation.Say($"the connections between {server.Id} and {other.Id} break");
        foreach (var end in _ends.Where(end => end.Server == server && end.Other.Server == other).ToList())
            Break(end);
    }

    /// <summary>Blocks all messages from one server to another, and notifies neither.</summary>
    public void Mute(SimServer from, SimServer to)
    {
        if (from == to)
            return;
        _simulation.Say($"messages from {from.Id} to {to.Id} are blocked");
        _mute.Add((from.Id, to.Id));
    }

    /// <summary>Closes the quorum port of a server, so that no learner can connect. Elections are not affected.</summary>
    public void CloseQuorumPort(SimServer server)
    {
        _closedPorts.Add(server.Id);
        foreach (var end in _ends.Where(end => end.Server == server).ToList())
            Break(end);
    }

    /// <summary>A firewall forgets the connections for elections, which are idle while there is a leader.</summary>
    public void ForgetIdle() => _election.Forget();

    /// <inheritdoc cref="SimElectionPort.RepeatOldVotes"/>
    public void RepeatOldVotes() => _election.RepeatOldVotes();

    public void Heal()
    {
        _simulation.Say("the network is repaired");
        _closedPorts.Clear();
        _blocked.Clear();
        _mute.Clear();
        _ends.ForEach(end => end.StalledUntil = 0);
        _election.Heal();
        var held = _held.ToList();
        _held.Clear();
        foreach (var (to, what) in held)
            Arrive(to, what);
    }

    public void Take(SimServer from, in PeerEffect effect, ReadOnlySpan<byte> bytes)
    {
        switch (effect.Kind)
        {
            case PeerEffectKind.Notify:
                _election.Notify(from, effect.Server, bytes.ToArray());
                break;
            case PeerEffectKind.Ask or PeerEffectKind.Answer:
                _datagrams.Take(from, effect, bytes.ToArray());
                break;
            case PeerEffectKind.Connect:
                Connect(from, effect.Link!, effect.Server, (peer, far) => peer.OnLink(far));
                break;
            case PeerEffectKind.ConnectToObserverPort:
                Connect(from, effect.Link!, effect.Server, (peer, far) => peer.OnObserverLink(far));
                break;
            case PeerEffectKind.Send when effect.Link!.Host is SimLinkEnd { Closed: false } end:
                Send(end, _otherMakes.Replace(end, bytes));
                break;
            case PeerEffectKind.SendSnapshot or PeerEffectKind.SendLog or PeerEffectKind.SendLogAsInforms:
                _history.Send((SimLinkEnd?)effect.Link!.Host, effect);
                break;
            case PeerEffectKind.Close when effect.Link!.Host is SimLinkEnd end:
                end.Closed = true;
                InOrder(end, () => WhenSent(end, () => HangUp(end)));
                _simulation.After(CloseTimeout, () => Break(end));
                break;
        }
    }

    private SimLine LineOf(long from, long to)
    {
        if (!_lines.TryGetValue((from, to), out var line))
            _lines[(from, to)] = line = new SimLine(_simulation, Propagate);
        return line;
    }

    // The end of a connection follows its bytes, also while those wait for a busy server.
    private void HangUp(SimLinkEnd end) => Arrive(end.Other, () =>
    {
        if (_simulation.IsSlow && end.Other.Life == end.Other.Server.Life)
            end.Other.Server.Do(_ => Break(end));
        else
            Break(end);
    });

    private bool CanReach(SimServer from, SimServer to) =>
        from.Peer?.State is not null && to.Peer?.State is not null && Open(from.Id, to.Id) && Open(to.Id, from.Id);

    private bool Open(long from, long to) => !_blocked.Contains((from, to)) && !_mute.Contains((from, to));

    private bool IsMute(long from, long to) => _mute.Contains((from, to));

    private void Connect(SimServer from, Link link, long to, Func<QuorumPeer, SimLinkEnd, Link> tell)
    {
        var life = from.Life;
        _simulation.After(_simulation.Between(100, 2_000) + (2 * DelayOf(from.Id, to)), () =>
        {
            if (life != from.Life)
                return;
            var target = Names.Find(from, _simulation.Config.Members[to].Addresses.Select(address => address.Host));
            if (target is null || !CanReach(from, target) || _closedPorts.Contains(to))
            {
                from.Do(peer => peer.OnLinkDown(link));
                return;
            }

            var near = new SimLinkEnd(from) { Link = link };
            var far = new SimLinkEnd(target) { Other = near };
            near.Other = far;
            link.Host = near;
            _ends.Add(near);
            _ends.Add(far);
            target.Do(peer =>
            {
                far.Link = tell(peer, far);
                if (far.Closed)
                    peer.OnLinkDown(far.Link);   // the other side had closed before this one accepted
            });
            if (!near.Closed)
                from.Do(peer => peer.OnLinkUp(link));
        });
    }

    private void Send(SimLinkEnd end, byte[] bytes)
    {
        if (!end.Closed && bytes.Length > 0)
            InOrder(end, () => Transmit(end, bytes));
    }

    private void Transmit(SimLinkEnd end, byte[] bytes)
    {
        if (_simulation.IsSlow)
            LineOf(end.Server, end.Other.Server).Send(end, bytes);
        else
            Propagate(end, bytes);
    }

    private void Propagate(SimLinkEnd end, byte[] bytes)
    {
        var cut = _simulation.Traits.SplitsPackets ? _simulation.Random.Next(bytes.Length) : 0;
        if (cut > 0)
        {
            // The network fails in the middle of a packet.
            var isUnderWay = !_held.Exists(held => held.To == end.Other);
            Arrive(end.Other, () => Deliver(end.Other, bytes[..cut]), isUnderWay);
        }

        Arrive(end.Other, () => Deliver(end.Other, bytes[cut..]));
    }

    /// <summary>Runs an action; while a part of the history is being sent, queues it.</summary>
    public static void InOrder(SimLinkEnd end, Action what)
    {
        if (end.IsReading)
            end.Waiting.Enqueue(what);
        else
            what();
    }

    private void Arrive(SimLinkEnd to, Action what, bool isUnderWay = false)
    {
        if (!isUnderWay && IsMute(to.Other.Server.Id, to.Server.Id))
        {
            _held.Add((to, what));
            return;
        }

        var delay = _simulation.Between(50, _simulation.Chance(0.05) ? 20_000 : 1_000);
        delay += DelayOf(to.Other.Server.Id, to.Server.Id);
        to.LastArrival = Math.Max(to.LastArrival + 1, _simulation.Now + delay);
        _simulation.After(to.LastArrival - _simulation.Now, what);
    }

    private static void Deliver(SimLinkEnd to, byte[] bytes)
    {
        if (to.Closed || to.Life != to.Server.Life)
            return;
        to.Arrived += bytes.Length;
        to.Server.Do(_ =>
        {
            to.Arrived -= bytes.Length;
            if (to.Closed)
                return;
            to.Inbox.AddRange(bytes);
            to.Server.Feed(to);
        });
    }

    // Notifies both sides, each once.
    private void Break(SimLinkEnd end)
    {
        foreach (var side in new[] { end, end.Other })
        {
            _ends.Remove(side);
            if (side.Life != side.Server.Life || side.Closed)
                continue;
            if (side.Link is { } link && IsMute(side.Other.Server.Id, side.Server.Id))
            {
                _held.Add((side, () => Tell(side, link)));
                continue;
            }

            side.Closed = true;
            if (side.Link is { } open)
                _simulation.After(_simulation.Between(10, 500), () => Tell(side, open));
        }
    }

    private static void Tell(SimLinkEnd side, Link link)
    {
        side.Closed = true;
        if (side.Life == side.Server.Life)
            side.Server.Do(peer => peer.OnLinkDown(link));
    }
}
