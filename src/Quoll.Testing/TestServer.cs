using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Quoll.Core;
using Quoll.Testing.Hosting;

namespace Quoll.Testing;

/// <summary>One server of a <see cref="TestEnsemble"/>. It can be stopped and started again, and keeps the data on its disk.</summary>
public sealed class TestServer
{
    private readonly EventLoop _loop;
    private readonly TestEnsemble _ensemble;
    private readonly PeerNetwork _network;

    internal TestServer(EventLoop loop, TestEnsemble ensemble, PeerNetwork network, PeerOptions options, Action<string> log)
    {
        _loop = loop;
        _ensemble = ensemble;
        _network = network;
        Process = new ServerProcess(loop, network, options, log);
        network.Servers.Add(options.ServerId, Process);
    }

    /// <summary>The server's id, from 1.</summary>
    public int Id => (int)Process.Id;

    /// <summary>The host name for <see cref="TestEnsemble.ConnectAsync"/>: <c>server-1</c>, <c>server-2</c> and so on.</summary>
    public string Host => string.Create(CultureInfo.InvariantCulture, $"server-{Id}");

    /// <summary>The address for other clients, a port of 127.0.0.1 that stays the same during the ensemble's life; null without
    /// <see cref="TestEnsembleOptions.ListenOnLoopback"/>.</summary>
    public IPEndPoint? EndPoint => Port?.EndPoint;

    /// <summary>True if the server runs.</summary>
    public bool IsRunning => _loop.Ask(() => Process.Peer is not null);

    /// <summary>True if the server serves clients: it leads, or is synchronized with a leader.</summary>
    public bool IsServing => _loop.Ask(() => Process.IsServing);

    /// <summary>True if the server leads the ensemble, or has not yet noticed that it no longer does. A standalone server leads while it
    /// runs.</summary>
    public bool IsLeader => _loop.Ask(() => Process.IsLeading);

    /// <summary>The zxid of the last transaction that the server has applied; 0 while it is not running.</summary>
    public long LastZxid => _loop.Ask(() => Process.Peer?.LastProcessed.Value ?? 0);

    internal ServerProcess Process { get; }

    internal LoopbackPort? Port { get; set; }

    /// <summary>Starts the server from the data on its disk. Has no effect if it is running. If nothing is delayed and the other servers
    /// have a quorum, it serves clients when this completes. Otherwise, call <see cref="WaitUntilServingAsync"/>.</summary>
    /// <exception cref="ObjectDisposedException">The ensemble was disposed.</exception>
    public Task StartAsync() => _ensemble.DoAsync(Process.Start);

    /// <summary>Stops the server in order: it writes all accepted changes to its disk and closes its connections. Has no effect if it is
    /// not running.</summary>
    /// <remarks>
    /// With <see cref="TestEnsembleOptions.OrderlyStop"/>, the server first answers its clients and hands over, unless
    /// it is frozen. If a fault delays that, it takes time: advance a <see cref="TestClock"/> before you await it.
    /// </remarks>
    /// <exception cref="ObjectDisposedException">The ensemble was disposed.</exception>
    public Task StopAsync() => _ensemble.StopAsync(Process);

    /// <summary>Stops the server as a power failure does: its connections break, and its disk loses everything that was not synced. The
    /// ensemble loses no change that was acknowledged to a client.</summary>
    /// <exception cref="ObjectDisposedException">The ensemble was disposed.</exception>
    public Task CrashAsync() => _ensemble.DoAsync(Process.Crash);

    /// <summary>Waits until the server serves clients. With a <see cref="TestClock"/>, the test may have to advance the clock
    /// meanwhile.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="OperationCanceledException">The token was cancelled, or the ensemble was disposed of during the wait.</exception>
    /// <exception cref="ObjectDisposedException">The ensemble was disposed.</exception>
    public Task WaitUntilServingAsync(CancellationToken cancellationToken = default) =>
        _ensemble.WaitAsync(() => Process.IsServing, cancellationToken);

    /// <summary>Connects to the server, as a client does to its port.</summary>
    /// <param name="cancellationToken">Checked once: the call connects or fails without waiting.</param>
    /// <exception cref="SocketException">Connection refused: the server is stopped, stopping or isolated.</exception>
    /// <exception cref="ObjectDisposedException">The ensemble was disposed.</exception>
    public ValueTask<Stream> ConnectAsync(CancellationToken cancellationToken = default)
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<Stream>(cancellationToken);
        _ensemble.ThrowIfOver();
        MemoryConnection? connection = null;
        _loop.Do(() =>
        {
            if (Process.Peer is null || Process.IsIsolated || Process.IsStopping)
                return;
            connection = _ensemble.NewConnection(Process);
            connection.Open();
        });
        return connection is null
            ? ValueTask.FromException<Stream>(new SocketException((int)SocketError.ConnectionRefused))
            : ValueTask.FromResult<Stream>(new ClientStream(_loop, connection));
    }

    /// <summary>Returns the host name.</summary>
    public override string ToString() => Host;
}
