using Quoll.Protocol;

namespace Quoll.Client.Session;

/// <summary>
/// A connection that needs no thread pool. A thread of the client opens and reads it, and any thread may send. Nothing
/// here awaits: if a task completes just as its await begins, .NET continues on the pool.
/// </summary>
internal sealed class ThreadConnection(
    SessionHost host, int number, ServerAddress server, NameSearch search, ThreadGroup threads)
    : Connection(host, number, server)
{
    /// <summary>A caller or the clock has other work, so it leaves further writes to a new thread.</summary>
    private const int MaxWritesOfFlush = 16;

    private SocketStream? _socket;
    private Stream? _stream;

    public override void Open()
    {
        Delay = "the client is waiting for a thread; the machine may be overloaded, or refuse new threads"
            + (Host.Options.Tls is null ? "" : ", or earlier attempts may hang in the program's code for TLS");
        threads.Run(Run);
    }

    /// <summary>Wakes the connection's thread, which closes the stream, and can then serve the next attempt.</summary>
    public override void Close()
    {
        threads.Withdraw(Run);
        Ended.Cancel();
    }

    public override void Execute()
    {
        if (Host.TryBeginSending(this, wasQueued: true))
            Send(long.MaxValue, waits: false);
    }

    /// <summary>Sends the output on this thread, unless another one sends. It never waits for the socket.</summary>
    public void Flush()
    {
        if (Host.TryBeginSending(this, wasQueued: false))
            Send(MaxWritesOfFlush, waits: false);
    }

    private void Run()
    {
        using var stream = _stream = TryDial();
        if (stream is null)
            return;
        try
        {
            OnOpened(stream);
            while (OnRead(Read(stream)))
                Host.WaitForCapacity(Ended.Token);
        }
        catch (Exception e) when (IsExpected(e))
        {
            OnFailed(e);
        }
    }

    private Stream? TryDial()
    {
        try
        {
            Delay = NameMemory.Unfinished(Server.Host);
            var addresses = search.Find(Server.Host, Ended.Token);
            Delay = null;
            _socket = SocketStream.Open(addresses, Server.Port, Ended.Token);
            return ServerDialer.Secure(_socket, Host.Options, Server);
        }
#pragma warning disable CA1031 // The program's own code for TLS may throw any exception.
        catch (Exception e)
#pragma warning restore CA1031
        {
            OnDialFailed(e);
            return null;
        }
    }

    private int Read(Stream stream)
    {
        try
        {
            return stream.Read(Room.Span);
        }
        catch (Exception e) when (!IsExpected(e))
        {
            // TLS has exceptions of its own.
            throw new IOException(e.Message, e);
        }
    }

    // A socket is rarely full. A new thread then waits for it, and sends the rest of the output.
    private void Send(long maxWrites, bool waits)
    {
        try
        {
            for (var writes = 0L; writes < maxWrites && _socket!.Drain(waits); writes++)
            {
                if (Host.TakeOutput(this) is not { } output)
                    return;
                _stream!.Write(output.WrittenSpan);
                OnSent(output);
            }

            OwnThread.Start("Quoll sender", () => Send(long.MaxValue, waits: true));
        }
#pragma warning disable CA1031 // TLS has exceptions of its own, and the caller's request is not their cause.
        catch (Exception e)
#pragma warning restore CA1031
        {
            OnFailed(e);
        }
    }
}
