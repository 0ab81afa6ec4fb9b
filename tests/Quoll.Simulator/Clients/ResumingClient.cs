using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Simulator.Clients;

/// <summary>A client that resumes its session on each new connection.</summary>
internal abstract class ResumingClient : ISimClient
{
    private byte[] _password = new byte[16];

    public long Session { get; private set; }

    /// <summary>The connection, once it has a session; otherwise null.</summary>
    public SimConnection? Open { get; private set; }

    protected SimConnection? Connection { get; private set; }

    protected long LastZxid { get; set; }

    protected bool IsStopped { get; private set; }

    public void Stop() => IsStopped = true;

    public virtual void OnLost(SimConnection connection)
    {
        if (connection == Connection)
            Forget();
    }

    public void OnFrame(byte[] frame)
    {
        var reader = new JuteReader(frame);
        if (Open is not null)
        {
            OnReply(ReplyHeader.Read(ref reader));
            return;
        }

        var response = ConnectResponse.Read(ref reader);
        (Session, _password) = (response.SessionId, response.Password.ToArray()!);
        Open = response.Timeout > 0 ? Connection : null;
        OnConnected(response);
    }

    protected void ConnectTo(Simulation simulation, SimServer server, int timeout)
    {
        Forget();
        if (server.Peer is null)
            return;
        Connection = new SimConnection(simulation, server, this);
        Connection.Connect(Wire.Connect(LastZxid, timeout, Session, _password));
    }

    protected virtual void Forget() => (Connection, Open) = (null, null);

    protected abstract void OnConnected(ConnectResponse response);

    protected abstract void OnReply(ReplyHeader header);
}
