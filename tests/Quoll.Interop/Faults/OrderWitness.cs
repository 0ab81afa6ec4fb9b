using Quoll.Protocol;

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
    private const int AtOnce = 40;
    private readonly Random _random = new(own);
    private readonly Queue<(int Xid, OpCode Type, int Znode, long Value, bool Watches)> _sent = new();
    private readonly SessionOrder _order = new();
    private RawClient? _connection;
    private long _value;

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
                Check(await _connection!.ReceiveAsync());
        }
    }

    public void Dispose() => _connection?.Dispose();

    // The session moves to the new connection, and the old one is closed without a word. Or a new session begins.
    private async Task ConnectAsync()
    {
        var old = _connection;
        _connection = await RawClient.OpenAsync(port, resumes: _random.Next(2) == 0 ? old : null);
        _connection.ReadAhead();
        _order.ForgetWatches();
        old?.Dispose();
    }

    private async Task SendAsync()
    {
        var batch = new Bytes();
        var writes = _random.Next(3) == 0;
        for (var count = _random.Next(1, AtOnce); count > 0; count--)
        {
            var type = writes && _random.Next(4) == 0 ? OpCode.SetData
                : _random.Next(10) == 0 ? OpCode.GetChildren : OpCode.GetData;
            var znode = type == OpCode.SetData || _random.Next(3) == 0 ? own : _random.Next(znodes);
            var watches = type == OpCode.GetData && _random.Next(8) == 0;
            batch.Raw(_connection!.Frame(type == OpCode.SetData
                ? Ask.SetData(PathOf(znode), BitConverter.GetBytes(++_value))
                : Ask.Read(type, type == OpCode.GetChildren ? "/order" : PathOf(znode), watches)));
            _sent.Enqueue((_connection.LastXid, type, znode, _value, watches));
        }

        await _connection!.SendAsync(batch.ToArray());
    }

    private void Check(Reply reply)
    {
        if (reply.Xid == Reply.EventXid)
        {
            _order.OnEvent(reply);
            return;
        }

        var sent = _sent.Dequeue();
        Assert.Equal((sent.Xid, ErrorCode.Ok), (reply.Xid, reply.Error));
        _order.OnReply(reply);
        Answers++;
        if (sent.Type != OpCode.GetData)
            return;
        var answer = reply.Read();
        var data = BitConverter.ToInt64(answer.Buffer());
        if (sent.Znode == own)
            Assert.Equal(sent.Value, data);
        _order.OnRead(PathOf(sent.Znode), answer.Stat().Mzxid, sent.Watches);
    }
}
