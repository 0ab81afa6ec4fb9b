using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;
using Quoll.TestKit;

namespace Quoll.Simulator.Clients;

/// <summary>A client with a single connection. Like the C client, it sends no ping while a request is open.</summary>
internal sealed class QuietClient : ISimClient
{
    public const int Timeout = 4_000;

    private readonly Simulation _simulation;
    private int _xid;
    private int _answered;

    public QuietClient(Simulation simulation, SimServer server, int socketSize, long readRate = 0)
    {
        _simulation = simulation;
        Connection = new SimConnection(simulation, server, this) { SocketSize = socketSize, ReadRate = readRate };
        Connection.Connect(Wire.Connect(0, Timeout, 0, new byte[16]));
    }

    public SimConnection Connection { get; }

    /// <summary>0 until the server has answered.</summary>
    public long Session { get; private set; }

    public bool HasEnded { get; private set; }

    public bool HasAllReplies => Session != 0 && _answered == _xid;

    public long ReceivedBytes { get; private set; }

    public void Send(Ask ask) => Send(ask, ++_xid);

    public void Freeze()
    {
        HasEnded = true;
        Connection.Freeze();
    }

    public void OnLost(SimConnection connection) => HasEnded = true;

    public void OnFrame(byte[] frame)
    {
        ReceivedBytes += frame.Length;
        var reader = new JuteReader(frame);
        if (Session == 0)
        {
            Session = ConnectResponse.Read(ref reader).SessionId;
            KeepPinging();
        }
        else if (ReplyHeader.Read(ref reader) is { Xid: > 0 } header)
        {
            _answered = header.Xid;
            if (header.Error != 0)
                _simulation.Report($"request {header.Xid} of {this} fails with {(ErrorCode)header.Error}");
        }
    }

    public override string ToString() => $"session 0x{Session:x} at server {Connection.Server}";

    private void KeepPinging()
    {
        if (HasEnded)
            return;
        if (HasAllReplies)
            Send(Ask.Ping, ReservedXid.Ping);
        _simulation.After(Timeout * 1000L / 4, KeepPinging);
    }

    private void Send(Ask ask, int xid) => Connection.Send(ask.WithXid(xid).ToArray(), _ => { }, _ => { });
}
