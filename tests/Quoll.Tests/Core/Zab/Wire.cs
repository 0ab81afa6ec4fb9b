using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Tests.Core.Zab;

/// <summary>A packet of the quorum port. Does not use the server's codec, so that the two cannot share a mistake.</summary>
internal sealed record Packet(PacketType Type, Zxid Zxid, byte[]? Data, byte[] Raw)
{
    /// <summary>Stands for the znodes of a snapshot, which are not a packet.</summary>
    public const PacketType Tree = 0;

    public static Packet Of(PacketType type, Zxid zxid = default, byte[]? data = null, bool hasAuthInfo = false)
    {
        var raw = new Bytes().Int((int)type).Long(zxid.Value).Buffer(data).Int(hasAuthInfo ? 0 : -1).ToArray();
        return new Packet(type, zxid, data, raw);
    }

    public static List<Packet> All(byte[] bytes)
    {
        var packets = new List<Packet>();
        var reader = new BytesReader(bytes);
        while (reader.Left > 0)
        {
            var start = bytes.Length - reader.Left;
            var (type, zxid, data) = ((PacketType)reader.Int(), new Zxid(reader.Long()), reader.Buffer());
            for (var ids = reader.Int(); ids > 0; ids--)
                _ = reader.String() + reader.String();
            packets.Add(new Packet(type, zxid, data, bytes[start..^reader.Left]));
        }

        return packets;
    }

    public override string ToString() => $"{Type} {Zxid}";
}

/// <summary>
/// A server's end of a connection between quorum ports. Packets that the server sends wait here until the test takes them.
/// </summary>
internal sealed class Wire(SteppedServer server, Link? link = null)
{
    private readonly List<byte> _inbox = [];

    public SteppedServer Server { get; } = server;

    public Link? Link { get; set; } = link;

    /// <summary>The other server's end; null if the test plays the other server.</summary>
    public Wire? Other { get; set; }

    /// <summary>The packets that the server has sent and the test has not taken.</summary>
    public Queue<Packet> Said { get; } = new();

    /// <summary>The milliseconds that this end's packets take while a <see cref="SteppedEnsemble"/> runs.</summary>
    public int Delay { get; set; }

    /// <summary>The delayed packets, each with the time at which it was sent.</summary>
    public Queue<(long SentAt, Packet Packet)> OnTheWay { get; } = new();

    /// <summary>True for a learner's end of its second connection.</summary>
    public bool IsForLeases { get; set; }

    /// <summary>Whether the server has closed the connection.</summary>
    public bool Closed { get; set; }

    /// <summary>Whether the connection is broken.</summary>
    public bool Down { get; private set; }

    /// <summary>The number of delivered bytes that the server has not read.</summary>
    public int Untaken => _inbox.Count;

    /// <summary>Delivers a packet, which the server may read later.</summary>
    public void Hear(Packet packet) => HearBytes(packet.Raw);

    public void Hear(PacketType type, Zxid zxid = default, byte[]? data = null) => Hear(Packet.Of(type, zxid, data));

    public void HearBytes(byte[] bytes)
    {
        if (Closed || Down)
            return;
        _inbox.AddRange(bytes);
        Server.Do(_ => Feed());
    }

    /// <summary>Lets the server read delivered bytes. Returns whether it has read any.</summary>
    public bool Feed()
    {
        if (Closed || Down || _inbox.Count == 0)
            return false;
        var taken = Server.Peer.OnBytes(Link!, [.. _inbox]);
        _inbox.RemoveRange(0, taken);
        return taken > 0;
    }

    /// <summary>Breaks the connection. Packets on their way are lost.</summary>
    public void Break()
    {
        if (Down)
            return;
        Down = true;
        _inbox.Clear();
        Said.Clear();
        if (!Closed && Server.IsUp)
            Server.Do(peer => peer.OnLinkDown(Link!));
    }

    /// <summary>Takes the next packet, which must be of this type.</summary>
    public Packet Take(PacketType type)
    {
        Assert.True(Said.TryDequeue(out var packet), $"{type} was not sent");
        Assert.True(packet.Type == type, $"{packet} was sent, not {type}");
        return packet;
    }

    public Packet Take(PacketType type, Zxid zxid)
    {
        var packet = Take(type);
        Assert.Equal(zxid, packet.Zxid);
        return packet;
    }

    /// <summary>Drops the pings that wait, for a test that is about other packets.</summary>
    public Wire WithoutPings()
    {
        var others = Said.Where(packet => packet.Type != PacketType.Ping).ToList();
        Said.Clear();
        others.ForEach(Said.Enqueue);
        return this;
    }

    /// <summary>Takes all packets as text, for example <c>Diff 0x100000001</c>.</summary>
    public string[] TakeAll()
    {
        var all = Said.Select(packet => packet.ToString()).ToArray();
        Said.Clear();
        return all;
    }
}
