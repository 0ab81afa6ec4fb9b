using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Quoll.Protocol.Platform;
using Quoll.Server.Loop;

namespace Quoll.Server.Epoll;

[Flags]
internal enum Readiness : uint
{
    None = 0,
    Readable = 0x1,
    Writable = 0x4,

    /// <summary>The connection has failed, or is closed in both directions.</summary>
    Broken = 0x8 | 0x10,

    /// <summary>The other side sends nothing after the bytes that have arrived.</summary>
    Ended = 0x2000,
}

internal interface IPolled
{
    /// <summary>Called on the poller's thread. It may queue inputs: the poller runs the peer afterwards.</summary>
    void OnReady(Readiness readiness);
}

/// <summary>
/// A thread that waits for many sockets by epoll, and runs the peer once for all that are ready. Events are
/// edge-triggered, and the kernel reports sockets in the order in which they became ready.
/// </summary>
internal sealed class Poller : IDisposable
{
    /// <summary>One less than the inputs of a turn, so that a sync of the log finds a place there, too.</summary>
    private const int EventsAtOnce = 63;

    private const uint EdgeTriggered = 1u << 31;
    private const int AddOperation = 1;
    private const int ModifyOperation = 3;

    private readonly ConcurrentDictionary<uint, PolledSocket> _sockets = new();
    private readonly SafeFileHandle _epoll;
    private readonly SafeFileHandle _wakeUp;
    private readonly PeerLoop _loop;
    private uint _added;
    private volatile bool _isStopping;

    /// <exception cref="IOException">The system has no descriptors left.</exception>
    public Poller(PeerLoop loop, string name)
    {
        _loop = loop;
        _epoll = Own(Libc.EpollCreate(Libc.CloseOnExec), "epoll_create");
        _wakeUp = Own(Libc.EventCreate(0, Libc.CloseOnExec), "eventfd");
        Control(AddOperation, _wakeUp, number: 0, Readiness.Readable);
        new Thread(Run) { Name = name, IsBackground = true }.Start();
    }

    /// <summary>Other pollers read at the same time. A single one is faster with one turn for all reads.</summary>
    public bool SharesReads { get; init; }

    /// <summary>For one receive on the poller's thread. Idle connections have no buffer.</summary>
    public byte[] Scratch { get; } = new byte[64 * 1024];

    private static int EntryWords => Libc.EpollEntryWords;

    /// <exception cref="IOException">The system cannot watch another socket.</exception>
    public void Add(PolledSocket socket)
    {
        while (socket.Number == 0 || !_sockets.TryAdd(socket.Number, socket))
            socket.Number = Interlocked.Increment(ref _added);
        Control(AddOperation, socket.Socket.SafeHandle, socket.Number);
    }

    /// <summary>Ignores the socket's events. The kernel forgets it when it is closed.</summary>
    public void Remove(PolledSocket socket) => _sockets.TryRemove(socket.Number, out _);

    /// <summary>On any thread: reports the socket again if it is ready, behind the others that are.</summary>
    public void Rearm(PolledSocket socket)
    {
        try
        {
            Control(ModifyOperation, socket.Socket.SafeHandle, socket.Number);
        }
        catch (ObjectDisposedException)
        {
            // The connection has ended meanwhile, or the server has stopped.
        }
    }

    /// <summary>On any thread: lets the poller run the peer.</summary>
    public void Wake()
    {
        if (Libc.EventWrite(_wakeUp, 1) < 0)
            throw Libc.Failure("eventfd_write");
    }

    /// <summary>Does not wait for the thread: after a failure, it may never return.</summary>
    public void Dispose()
    {
        _isStopping = true;
        Wake();
    }

    private static SafeFileHandle Own(int descriptor, string call) =>
        descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw Libc.Failure(call);

    private void Control(
        int operation, SafeHandle target, uint number,
        Readiness wanted = Readiness.Readable | Readiness.Writable | Readiness.Ended)
    {
        Span<uint> entry = [(uint)wanted | EdgeTriggered, 0, 0, 0];
        entry[EntryWords - 2] = number;
        if (Libc.EpollControl(_epoll, operation, target, entry) < 0 && Libc.LastError != Libc.NotRegistered)
            throw Libc.Failure("epoll_ctl");
    }

    private void Run()
    {
        var entries = new uint[EventsAtOnce * EntryWords];
        try
        {
            while (!_isStopping)
                Poll(entries);
        }
#pragma warning disable CA1031 // Without this thread, the server would seem alive and answer nobody.
        catch (Exception e)
#pragma warning restore CA1031
        {
            _loop.Fail(new InvalidOperationException("a thread that waits for sockets has failed", e));
        }
    }

    private void Poll(uint[] entries)
    {
        var count = Libc.EpollWait(_epoll, entries, EventsAtOnce, Timeout.Infinite);
        if (count < 0 && Libc.LastError != Libc.Interrupted)
            throw Libc.Failure("epoll_wait");
        for (var at = 0; at < count * EntryWords; at += EntryWords)
        {
            if (_sockets.TryGetValue(entries[at + EntryWords - 2], out var polled))
                polled.OnReady((Readiness)entries[at]);
        }

        _loop.Run();
    }
}
