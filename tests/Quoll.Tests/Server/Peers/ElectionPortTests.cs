using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Quoll.Core.Quorum;
using Quoll.Hosting;
using Quoll.Server.Config;
using Quoll.Server.Peers;
using Quoll.Server.Ports;
using Quoll.Tests.Server.Clients;

namespace Quoll.Tests.Server.Peers;

/// <summary>The election port of server 1. The test listens at the election address of server 3.</summary>
public sealed class ElectionPortTests : ILogger, IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly LoopHost _host = new();
    private readonly TcpListener _third = new(IPAddress.Loopback, 0);
    private readonly TaskCompletionSource<string> _warning = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PeerConnections _connections;
    private readonly ElectionPort _port;

    public ElectionPortTests()
    {
        _third.Start();
        var list = ListWith("zk1:2888:3888");
        var settings = new QuorumSettings { ServerId = 1, Ensemble = list, ConnectTimeout = Timeout };
        var config = new ServerConfig { Quorum = settings };
        _connections = new PeerConnections(config, new MemberList(settings), null, socket => new(socket), this);
        _port = new ElectionPort(settings, _host.Loop, _connections, this);
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_server_that_was_moved_announces_its_new_address()
    {
        TakeMembers(ListWith("zk9:4888:5888"));

        Assert.Equal(new InitialMessage(1, "zk9:5888"), await ReadKnockAsync());
    }

    [Fact]
    public async Task A_list_that_arrives_before_the_port_starts_still_counts()
    {
        _connections.Members.Members = ListWith("zk9:4888:5888").Members;
        _port.Start();

        Assert.Equal(new InitialMessage(1, "zk9:5888"), await ReadKnockAsync());
    }

    [Fact]
    public async Task A_server_that_is_not_in_the_list_announces_the_address_that_it_has()
    {
        TakeMembers(new EnsembleConfig([ListWith("zk9:4888:5888").Members[3]]));

        Assert.Equal(new InitialMessage(1, "zk1:3888"), await ReadKnockAsync());
    }

    [Fact]
    public async Task A_server_that_reaches_itself_at_the_address_of_another_names_myid()
    {
        _port.Start();

        var socket = await _third.AcceptSocketAsync(Stop).AsTask().WaitAsync(Timeout, Stop);
        await using var accepted = new SocketConnection(socket);
        accepted.Begin();
        await _port.OnConnectedAsync(accepted);

        var warning = await _warning.Task.WaitAsync(Timeout, Stop);
        Assert.Contains("this server has connected to itself", warning, StringComparison.Ordinal);
        Assert.Contains("myid", warning, StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await _port.DisposeAsync();
        _third.Dispose();
        _host.Dispose();
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => _warning.TrySetResult(formatter(state, exception));

    private EnsembleConfig ListWith(string first) =>
        EnsembleConfig.Parse($"server.1={first}\nserver.3=127.0.0.1:1:{((IPEndPoint)_third.LocalEndpoint).Port}")!;

    private void TakeMembers(EnsembleConfig list)
    {
        _connections.Members.Members = list.Members;
        _port.TakeMembers(list.Members.Values);
    }

    // The server with the smaller number sends its initial message, and disconnects.
    private async Task<InitialMessage> ReadKnockAsync()
    {
        using var knock = await _third.AcceptTcpClientAsync(Stop).AsTask().WaitAsync(Timeout, Stop);
        using var bytes = new MemoryStream();
        await knock.GetStream().CopyToAsync(bytes, Stop).WaitAsync(Timeout, Stop);
        Assert.True(InitialMessage.TryRead(bytes.ToArray(), out var message, out _));
        return message;
    }
}
