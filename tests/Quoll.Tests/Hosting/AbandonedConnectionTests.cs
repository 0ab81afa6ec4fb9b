using Quoll.Core;
using Quoll.Core.Sessions;
using Quoll.Hosting.Clients;
using Quoll.Protocol;
using static Quoll.Tests.Hosting.ScheduledServer;

namespace Quoll.Tests.Hosting;

/// <summary>Clients that send requests behind their handshake, and end their sending half.</summary>
public sealed class AbandonedConnectionTests
{
    private readonly ScheduledServer _server = new(new MemoryLimits());

    public static TheoryData<byte[]> Changes => new()
    {
        Socket.Frames(Ask.Create("/late")), Socket.Frames(Ask.Multi(Ask.Create("/late"))), Socket.Frames(Ask.Close),
    };

    [Theory, MemberData(nameof(Changes))]
    public void A_resumed_connection_that_ended_before_the_answer_reads_but_changes_nothing(byte[] change)
    {
        var (handshake, client) = (Resumption(), Open());
        var before = _server.Peer.LastProcessed;
        client.HasFinishedSending = true;

        client.Send([.. handshake, .. Socket.Frames(Ask.Exists("/")), .. change]);

        Assert.Equal(2, client.Read().Count);
        Assert.Equal(before, _server.Peer.LastProcessed);
        Assert.Equal(CloseReason.Abandoned, client.Client!.CloseReason);
    }

    [Fact]
    public void A_resumed_connection_that_stays_open_runs_the_write_behind_its_handshake()
    {
        var (handshake, client) = (Resumption(), Open());

        client.Send([.. handshake, .. Socket.Frames(Ask.Create("/a"))]);

        Assert.Equal(ErrorCode.Ok, client.Read()[1].Error);
    }

    [Fact]
    public void A_resumed_connection_may_write_and_end_after_the_answer()
    {
        var (handshake, client) = (Resumption(), Open());
        client.Send(handshake);
        Assert.Single(client.Read());

        client.HasFinishedSending = true;

        client.Do(Ask.Create("/a"));
    }

    [Fact]
    public void A_new_session_may_write_and_end_before_the_answer()
    {
        var client = Open();
        client.HasFinishedSending = true;

        client.Send([.. Ask.Connect().ToFrame(), .. Socket.Frames(Ask.Create("/a"))]);

        Assert.Equal(ErrorCode.Ok, client.Read()[1].Error);
    }

    private Socket Open()
    {
        var socket = new Socket(_server);
        socket.Report(ChannelEvent.Opened);
        return socket;
    }

    private byte[] Resumption()
    {
        var (session, password) = (_server.Connect().Client!.SessionId, new byte[SessionPassword.Length]);
        new SessionPasswords(new PeerOptions().SessionSecret).Write(session, password);
        return Ask.Connect(10_000, session, password).ToFrame();
    }
}
