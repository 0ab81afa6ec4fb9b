using System.Buffers.Binary;

namespace Quoll.Interop.Faults;

/// <summary>
/// A client that sends many requests at a time, and checks each answer: its place, its zxid, the client's own changes, and that no new data
/// comes before the event of the watch on it.
/// </summary>
/// <param name="port">The server.</param>
/// <param name="own">The number of the znode that only this client changes.</param>
/// <param name="znodes">The number of znodes.</param>
internal sealed class OrderWitness(int port, int own, int znodes) : IDisposable
{
    private const int Get = 4;
    private const int Set = 5;
    private const int Children = 8;
    private const int AtOnce = 40;
    private readonly Random _random = new(own);
    private readonly Queue<(int Xid, int Type, int Znode, long Value, bool Watches)> _sent = new();
    private readonly Dictionary<int, long> _watched = [];   // the change that the client had seen when it set the watch
    private readonly long[] _seen = new long[znodes];
    private RawClient? _connection;
    private BufferedStream? _input;
    private long _value;
    private long _zxid;
    private int _xid;

    public long Answers { get; private set; }

    public static string PathOf(int znode) => $"/order/{znode}";

    /// <summary>Sends requests and checks the answers until there are enough.</summary>
    public async Task RunAsync(Func<bool> isEnough)
    {
        while (!isEnough())
        {
            if (_connection is null || _random.Next(200) == 0)
                await ConnectAsync();
            await SendAsync();
            while (_sent.Count > 0)
                Check(await ReadFrameAsync());
        }
    }

    public void Dispose()
    {
        _input?.Dispose();
        _connection?.Dispose();
    }

    // The session moves to the new connection, and the old one is closed without a word. Or a new session begins.
    private async Task ConnectAsync()
    {
        var old = _connection;
        _connection = await RawClient.OpenAsync(port, resumes: _random.Next(2) == 0 ? old : null);
        _input = new BufferedStream(new System.Net.Sockets.NetworkStream(_connection.Socket), 64 * 1024);
        _watched.Clear();
        old?.Dispose();
    }

    private async Task SendAsync()
    {
        var batch = new Bytes();
        var writes = _random.Next(3) == 0;
        for (var count = _random.Next(1, AtOnce); count > 0; count--)
        {
            var type = writes && _random.Next(4) == 0 ? Set : _random.Next(10) == 0 ? Children : Get;
            var znode = type == Set || _random.Next(3) == 0 ? own : _random.Next(znodes);
            var watches = type == Get && _random.Next(8) == 0;
            var request = new Bytes().Int(++_xid).Int(type).String(type == Children ? "/order" : PathOf(znode));
            if (type == Set)
                request.Buffer(BitConverter.GetBytes(++_value)).Int(-1);
            else
                request.Bool(watches);
            batch.Raw(request.ToFrame());
            _sent.Enqueue((_xid, type, znode, _value, watches));
        }

        await _connection!.SendAsync(batch.ToArray());
    }

    private async Task<byte[]> ReadFrameAsync()
    {
        var length = new byte[sizeof(int)];
        await _input!.ReadExactlyAsync(length, TestContext.Current.CancellationToken);
        var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
        await _input.ReadExactlyAsync(frame, TestContext.Current.CancellationToken);
        return frame;
    }

    private void Check(byte[] frame)
    {
        var answer = new BytesReader(frame);
        var (xid, zxid, error) = (answer.Int(), answer.Long(), answer.Int());
        if (xid == -1)
        {
            answer.Int();
            answer.Int();
            _watched.Remove(int.Parse(answer.String()[PathOf(0)[..^1].Length..], System.Globalization.CultureInfo.InvariantCulture));
            return;
        }

        var sent = _sent.Dequeue();
        Assert.Equal((sent.Xid, 0), (xid, error));
        Assert.True(zxid >= _zxid, $"the answer has 0x{zxid:x}, and the one before had 0x{_zxid:x}");
        _zxid = zxid;
        Answers++;
        if (sent.Type == Get)
            CheckData(sent.Znode, sent.Value, sent.Watches, answer);
    }

    private void CheckData(int znode, long value, bool watches, BytesReader answer)
    {
        var data = BitConverter.ToInt64(answer.Buffer());
        answer.Long();
        var changed = answer.Long();
        if (znode == own)
            Assert.Equal(value, data);
        Assert.True(changed >= _seen[znode], $"znode {znode} was at 0x{_seen[znode]:x} before, and now is at 0x{changed:x}");
        _seen[znode] = changed;
        if (_watched.TryGetValue(znode, out var watched))
            Assert.True(changed == watched, $"znode {znode} has changed, and its watch has not fired");
        if (watches)
            _watched.TryAdd(znode, changed);
    }
}
