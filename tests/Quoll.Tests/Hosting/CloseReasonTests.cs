using Quoll.Core;
using Quoll.Hosting.Clients;
using Quoll.Protocol;
using static Quoll.Tests.Hosting.ScheduledServer;

namespace Quoll.Tests.Hosting;

/// <summary>Each connection ends with exactly one reason.</summary>
public sealed class CloseReasonTests
{
    private readonly ScheduledServer _server = new(new MemoryLimits());

    public static TheoryData<byte[], string> Requests => new()
    {
        { Socket.Frames(Ask.Close), nameof(CloseReason.SessionEnded) },
        { Socket.Frames(Ask.Ping with { Op = (OpCode)77 }), nameof(CloseReason.UnknownOperation) },
        { Socket.Frames(Ask.Ping with { Op = OpCode.Auth }), nameof(CloseReason.MalformedRequest) },
        { Socket.Frames(Ask.Ping with { Op = OpCode.Sasl }), nameof(CloseReason.MalformedRequest) },
        { Socket.Frames(Ask.AddAuth("unknown", "x")), nameof(CloseReason.LoginFailed) },
        { [0, 0, 0, 1, 0], nameof(CloseReason.MalformedRequest) },
        { [1, 0, 0, 0], nameof(CloseReason.RequestTooLong) },
    };

    public static TheoryData<byte[], string> Handshakes => new()
    {
        { [], nameof(CloseReason.NoSession) },
        { [0, 0, 0, 1, 0], nameof(CloseReason.MalformedRequest) },
        { Ask.Connect(session: 7).ToFrame(), nameof(CloseReason.UnknownSession) },
        { Ask.Connect(lastZxid: 1L << 40).ToFrame(), nameof(CloseReason.ClientAhead) },
    };

    [Theory, MemberData(nameof(Requests))]
    public void A_later_timeout_does_not_replace_the_reason_of_a_request(byte[] request, string reason)
    {
        _server.Connect().Send(request);

        _server.Pass(30_000);

        Assert.Equal(reason, $"{Assert.Single(_server.Closes)}");
    }

    [Theory, MemberData(nameof(Handshakes))]
    public void A_connection_without_a_session_has_one_reason(byte[] handshake, string reason)
    {
        Open().Send(handshake);

        _server.Pass(30_000);

        Assert.Equal(reason, $"{Assert.Single(_server.Closes)}");
    }

    [Fact]
    public void A_wrong_password_gives_each_of_the_two_connections_its_own_reason()
    {
        var owner = _server.Connect();

        Open().Send(Ask.Connect(session: owner.Client!.SessionId).ToFrame());

        Assert.Equal([CloseReason.WrongPassword, CloseReason.UnknownSession], _server.Closes);
    }

    [Fact]
    public void The_server_is_not_blamed_for_a_client_that_leaves()
    {
        _server.Connect().Report(ChannelEvent.Closed);
        _server.Connect().Report(ChannelEvent.Failed);

        _server.Pass(30_000);

        Assert.Equal([CloseReason.ClientLeft, CloseReason.ClientLeft], _server.Closes);
    }

    [Fact]
    public void A_client_that_ends_its_sending_and_reads_nothing_is_closed_by_the_server()
    {
        var client = _server.Connect();
        client.Send(Ask.Exists("/"));
        client.Report(ChannelEvent.HalfClosed);

        _server.Pass(10_500);

        Assert.Equal([CloseReason.HalfClosed], _server.Closes);
    }

    private Socket Open()
    {
        var socket = new Socket(_server);
        socket.Report(ChannelEvent.Opened);
        return socket;
    }
}
