namespace Quoll.Interop.Ensembles;

/// <summary>Messages between servers, built independently of the server's codec.</summary>
internal static class PeerWords
{
    public const int Ack = 3;
    public const int FollowerInfo = 11;
    public const int LeaderInfo = 17;
    public const int AckEpoch = 18;

    public static byte[] Packet(int type, long zxid, byte[] data) =>
        new Bytes().Int(type).Long(zxid).Buffer(data).Int(-1).ToArray();

    public static byte[] Introduction(long server, long acceptedEpoch) =>
        Packet(FollowerInfo, acceptedEpoch << 32, new Bytes().Long(server).Int(0x10000).Long(0).ToArray());

    /// <summary>A learner's promise to follow an epoch, with the last zxid and the epoch of its history.</summary>
    public static byte[] Promise(long lastZxid, int currentEpoch) =>
        Packet(AckEpoch, lastZxid, new Bytes().Int(currentEpoch).ToArray());

    /// <summary>The first message on an election port.</summary>
    public static byte[] Greeting(long server) => Greeting(server, "127.0.0.1:3888");

    /// <summary>The same with another address at which the sender wants to be called back.</summary>
    public static byte[] Greeting(long server, string address) =>
        new Bytes().Long(-65536).Long(server).String(address).ToArray();

    /// <summary>
    /// The handshake at the start of what a learner has said: its introduction, its promise, and that it is in sync. After that come
    /// its clients' requests, which the leader would carry out once more.
    /// </summary>
    public static byte[] HandshakeOf(byte[] said)
    {
        var parser = new BytesReader(said);
        int type;
        do
        {
            type = parser.Int();
            parser.Long();
            parser.Buffer();
            Assert.Equal(-1, parser.Int());
        }
        while (type != Ack);
        return said[..^parser.Left];
    }

    /// <summary>Reads the leader's epoch.</summary>
    public static async Task<long> ReadEpochAsync(RawClient leader)
    {
        var bytes = await leader.ReadBytesAsync(4 + 8 + 4 + 4 + 4) ?? throw new EndOfStreamException();
        var packet = new BytesReader(bytes);
        Assert.Equal(LeaderInfo, packet.Int());
        return packet.Long() >> 32;
    }
}
