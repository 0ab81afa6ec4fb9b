using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Quoll.Core;
using Quoll.Server.Config;
using Quoll.Server.Epoll;
using Quoll.Server.Loop;
using Quoll.Server.Status;
using Quoll.Server.Tls;

namespace Quoll.Server.Clients;

/// <summary>
/// Accepts connections on the ports for clients, within the limits, secures them, and distinguishes clients from four-letter words.
/// </summary>
internal sealed class ClientListener(
    Func<ServerConfig> configuration, PeerLoop loop, FourLetterWords words, ClosedConnections closed,
    ConnectionSecurity? security, ConnectedCertificates connected)
{
    /// <summary>The number of connections of each address, and of each owner of a certificate.</summary>
    private readonly ConcurrentDictionary<string, int> _bySource = new();
    private int _open;
    private volatile bool _isStopping;

    public int Open => _open;

    private ServerConfig Config => configuration();

    /// <summary>Serves a connection to the client port.</summary>
    public Task OnConnectedAsync(ConnectionContext connection) =>
        AdmitAsync(connection, Config.Tls.OnClientPort ? Protection.Optional : Protection.None);

    /// <summary>Serves a connection to the port for TLS clients.</summary>
    public Task OnSecureConnectedAsync(ConnectionContext connection) => AdmitAsync(connection, Protection.Demanded);

    private async Task AdmitAsync(ConnectionContext connection, Protection protection)
    {
        var address = AddressOf(connection.RemoteEndPoint);
        var fromHere = Enter(address);
        using var memory = new MemoryReservation(loop.Memory, MemoryPart.Connections);
        Interlocked.Increment(ref _open);
        try
        {
            if (!TryAdmit(connection, address, fromHere, memory))
                return;

            // A plain client begins with the length of a short frame, and a poller serves it without pipes.
            var socket = connection as PolledSocket;
            int? first = socket is null ? null : await FirstByteAsync(socket, address);
            if (first == 0 && protection != Protection.Demanded && !_isStopping)
            {
                memory.CountAsPlain();
                await new EpollConnection(connection, socket!, loop, address).RunAsync();
            }
            else if (first is not < 0)
            {
                await ServePipesAsync(connection, address, protection, memory);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _open);
            Leave(address);
        }
    }

    /// <summary>The server stops, and serves no further connection.</summary>
    public void RefuseNew() => _isStopping = true;

    /// <summary>The address of a client, as ACLs name it.</summary>
    public static string AddressOf(EndPoint? endPoint)
    {
        if (endPoint is not IPEndPoint { Address: var address })
            return "127.0.0.1";   // a connection within the process
        return (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
    }

    private int Enter(string source) => _bySource.AddOrUpdate(source, 1, static (_, count) => count + 1);

    private void Leave(string source)
    {
        if (_bySource.AddOrUpdate(source, 0, static (_, count) => count - 1) == 0)
            _bySource.TryRemove(new KeyValuePair<string, int>(source, 0));
    }

    private bool TryAdmit(ConnectionContext connection, string address, int fromHere, MemoryReservation memory)
    {
        if (ObjectionTo(fromHere, memory) is var (reason, detail))
        {
            closed.Add(reason, address, detail);
            connection.Abort();
            return false;
        }

        if (Config.Listen.TcpKeepAlive)
            connection.Tcp?.KeepAlive();
        return true;
    }

    private (CloseReason Reason, string Detail)? ObjectionTo(int fromHere, MemoryReservation memory)
    {
        var (max, maxFromHere) = (Config.Limits.Connections, Config.Limits.ConnectionsPerAddress);
        if (_isStopping)
            return (CloseReason.Stopping, "");
        if (maxFromHere > 0 && fromHere > maxFromHere)
            return (CloseReason.TooManyConnections, $"it has {maxFromHere} connections already (maxClientCnxns)");
        if (!memory.TryAdd(MemoryAccount.OfConnection))
            return (CloseReason.NoMemoryForSocket, "");
        return max > 0 && Open > max
            ? (CloseReason.TooManyConnections, $"the server has {max} connections already (maxCnxns)")
            : null;
    }

    private async Task ServePipesAsync(
        ConnectionContext connection, string address, Protection protection, MemoryReservation memory)
    {
        if (await FirstBytesAsync(connection, address) is not { } first)
            return;
        var isSecure = ConnectionSecurity.IsTls(first.FirstSpan[0]);
        if (!isSecure)
            memory.CountAsPlain();
        if (isSecure && protection != Protection.None)
            await ServeSecureAsync(connection, address, first.Start);
        else if (isSecure || protection != Protection.Demanded)
            await ServeClientOrWordAsync(connection, address, first);
        else
            closed.Add(CloseReason.TlsRequired, address);
    }

    private async Task<int> FirstByteAsync(PolledSocket socket, string address)
    {
        using var timeout = new CancellationTokenSource(Config.Listen.SessionlessTimeout);
        var first = await socket.PeekAsync(timeout.Token);
        if (first < 0 && timeout.IsCancellationRequested)
            closed.Add(CloseReason.NoSession, address);
        return first;
    }

    private async Task ServeSecureAsync(ConnectionContext plain, string address, SequencePosition start)
    {
        plain.Transport.Input.AdvanceTo(start);
        using var memory = new MemoryReservation(loop.Memory, MemoryPart.Connections);

        // The operator's size decides only how many clients get in. The heap still gives way to the whole estimate.
        var (size, cost) = (Config.Limits.TlsConnectionSize, TlsCost.OfServer(security!));
        if (!memory.TryAdd(size > 0 ? Math.Max(size - MemoryAccount.OfConnection, 0) : cost, native: cost))
        {
            closed.Add(CloseReason.NoMemoryForSocket, address);
            return;
        }

        try
        {
            await using var connection = await SecureAsync(plain);
            connection.MayBeWord = true;
            using var counted = connected.Admit(connection);
            memory.Add(size > 0 ? 0 : connection.CostOfCertificates, native: connection.CostOfCertificates);
            connection.CountedBytes = memory.Bytes;
            if (FaultIn(connection, address) is { } fault)
                closed.Add(CloseReason.TlsFailed, address, fault);
            else if (connection.Subject is { } owner)
                await ServeOwnerAsync(connection, address, owner);
            else
                await ServeSecuredAsync(connection, address);
        }
        catch (Exception e) when (e is AuthenticationException or TimeoutException)
        {
            closed.Add(CloseReason.TlsFailed, address, e.Message);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or SocketException)
        {
            // The client disconnected.
        }
    }

    private async Task<SecureConnection> SecureAsync(ConnectionContext plain)
    {
        var succeeded = false;
        words.Counters.BeginHandshake();
        try
        {
            var connection = await security!.AcceptAsync(plain);
            succeeded = true;
            return connection;
        }
        finally
        {
            words.Counters.EndHandshake(succeeded);
        }
    }

    // Many clients may share one address. With a limit for certificates, a client counts only for the owner of its
    // certificate. It counts there without a limit, too, because a reload may set one.
    private async Task ServeOwnerAsync(SecureConnection connection, string address, string owner)
    {
        var max = Config.Limits.ConnectionsPerCertificate;
        if (max > 0)
            Leave(address);
        var count = Enter(owner);
        try
        {
            if (max > 0 && count > max)
            {
                var limit = $"{owner} has {max} connections already (maxClientCnxnsPerCertificate)";
                closed.Add(CloseReason.TooManyConnections, address, limit);
                return;
            }

            await ServeSecuredAsync(connection, address);
        }
        finally
        {
            Leave(owner);
            if (max > 0)
                Enter(address);
        }
    }

    private async Task ServeSecuredAsync(SecureConnection connection, string address)
    {
        if (await FirstBytesAsync(connection, address) is { } first)
            await ServeClientOrWordAsync(connection, address, first);
    }

    private string? FaultIn(SecureConnection connection, string address) =>
        security!.Options.ChecksCallers && connection.Certificate is { } certificate && !CertificateFacts.Names(certificate, address)
            ? $"its certificate names {CertificateFacts.NamesOf(certificate)}, not its address; the two must match "
                + "(ssl.clientHostnameVerification)"
            : null;

    /// <summary>The first four bytes and those that came with them; null if the client sent fewer in time.</summary>
    private async Task<ReadOnlySequence<byte>?> FirstBytesAsync(ConnectionContext connection, string address)
    {
        using var timeout = new CancellationTokenSource(Config.Listen.SessionlessTimeout);
        try
        {
            var first = (await connection.Transport.Input.ReadAtLeastAsync(4, timeout.Token)).Buffer;
            return first.Length < 4 ? null : first;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or SocketException)
        {
            if (timeout.IsCancellationRequested)
                closed.Add(CloseReason.NoSession, address);
            return null;
        }
    }

    private async Task ServeClientOrWordAsync(ConnectionContext connection, string address, ReadOnlySequence<byte> first)
    {
        if (FourLetterWords.NameOf(CodeOf(first)) is { } word)
        {
            if (!await words.AnswerAsync(word, first.Slice(4), loop, connection))
                closed.Add(CloseReason.UnreadCommand, address);
            return;
        }

        if (_isStopping)
        {
            closed.Add(CloseReason.Stopping, address);
            return;
        }

        if (connection is SecureConnection secure)
            secure.MayBeWord = false;
        if (connection is SecureConnection { Plain: PolledSocket socket })
        {
            using var buffers = new RecordBuffers(loop.Memory, loop.Clients.Received);
            await new EpollConnection(connection, socket, loop, address) { Buffers = buffers }.RunAsync(first);
            return;
        }

        (connection as SecureConnection)?.EndRecordsWithFrames();
        await new PipeConnection(connection, loop, address).RunAsync(first);
    }

    private static int CodeOf(ReadOnlySequence<byte> bytes)
    {
        Span<byte> four = stackalloc byte[4];
        bytes.Slice(0, 4).CopyTo(four);
        return BinaryPrimitives.ReadInt32BigEndian(four);
    }

    private enum Protection
    {
        None,
        Optional,
        Demanded,
    }
}
