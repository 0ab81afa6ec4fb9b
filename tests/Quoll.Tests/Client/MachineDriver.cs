using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Client.Session;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;
using Quoll.Testing;
using Quoll.Tests.Storage;

namespace Quoll.Tests.Client;

/// <summary>Drives a session's machine by hand: the test is its network, its servers and its clock.</summary>
internal sealed class MachineDriver
{
    public const long SessionId = 0x1234;
    private readonly TestClock _clock = new();
    private readonly long _start;

    public MachineDriver(Func<ZooKeeperClientOptions, ZooKeeperClientOptions>? adjust = null)
    {
        var options = new ZooKeeperClientOptions
        {
            ConnectionString = "a,b,c",
            SessionTimeout = TimeSpan.FromSeconds(9),
            ReconnectDelay = TimeSpan.FromMilliseconds(10),
            TimeProvider = _clock,
        };
        options = adjust is null ? options : adjust(options);
        _start = _clock.GetTimestamp();
        Machine = new SessionMachine(options, options.ParseServers(), new Random(1), _start);
        Machine.Advance();
    }

    public SessionMachine Machine { get; }

    public Effects Effects => Machine.Effects;

    /// <summary>The frames that the machine sent on the current connection.</summary>
    public Queue<byte[]> Sent { get; } = new();

    /// <summary>The work items that resume callers, in order.</summary>
    public List<IThreadPoolWorkItem> Woken { get; } = [];

    public List<StateChange> Changes { get; } = [];

    /// <summary>Why attempts to connect failed.</summary>
    public List<string> Attempts { get; } = [];

    public ServerAddress? Dialed { get; private set; }

    public bool Dropped { get; private set; }

    /// <summary>Lets time pass while no server sends anything.</summary>
    public MachineDriver Pass(double seconds)
    {
        var end = _clock.GetElapsedTime(_start) + TimeSpan.FromSeconds(seconds);
        while (Machine.WakeAt <= end)
        {
            _clock.Advance(Machine.WakeAt > Machine.Now ? Machine.WakeAt - Machine.Now : TimeSpan.FromMilliseconds(1));
            Step(machine => machine.Advance());
        }

        if (end > _clock.GetElapsedTime(_start))
            _clock.Advance(end - _clock.GetElapsedTime(_start));
        return Step(machine => machine.Advance());
    }

    /// <summary>Lets time pass while the process is suspended: no timer fires.</summary>
    public MachineDriver Suspend(double seconds)
    {
        _clock.Advance(TimeSpan.FromSeconds(seconds));
        return this;
    }

    public MachineDriver Step(Action<SessionMachine> what)
    {
        Machine.Now = _clock.GetElapsedTime(_start);
        what(Machine);
        Take();
        return this;
    }

    /// <summary>Connects to a server, which accepts the client.</summary>
    public MachineDriver Connect(long session = SessionId, double timeout = 9, bool readOnly = false)
    {
        while (Dialed is null)
            Pass(0.05);
        Open();
        Sent.Clear();
        return Greet(session, timeout, readOnly);
    }

    public MachineDriver Open()
    {
        Dialed = null;
        Dropped = false;
        Sent.Clear();
        return Step(machine => machine.OnOpened(machine.Connection));
    }

    public MachineDriver Greet(long session = SessionId, double timeout = 9, bool readOnly = false) =>
        Hear(new Bytes().Int(0).Int((int)(timeout * 1000)).Long(session).Buffer(new byte[16]).Bool(readOnly));

    public MachineDriver Lose(string why = "it broke") => Step(machine => machine.OnClosed(machine.Connection, why));

    public MachineDriver Answer(int xid, long zxid = 1, ErrorCode error = ErrorCode.Ok, Txns.Body? body = null) =>
        Hear(new Bytes().Int(xid).Long(zxid).Int((int)error).Raw(body is null ? [] : Txns.Encode(body)));

    public MachineDriver Notify(EventType type, string path) => Answer(ReservedXid.Notification, -1, ErrorCode.Ok, (ref writer) =>
        writer.Write(new WatcherEvent((int)type, 3, System.Text.Encoding.UTF8.GetBytes(path))));

    public T Submit<T>(T request)
        where T : Request
    {
        Step(machine => machine.Submit(request));
        return request;
    }

    /// <summary>The header of the next frame that was sent.</summary>
    public RequestHeader Next()
    {
        var reader = new JuteReader(Sent.Dequeue());
        return RequestHeader.Read(ref reader);
    }

    /// <summary>Resumes all callers in <see cref="Woken"/>.</summary>
    public MachineDriver Run()
    {
        foreach (var item in Woken.ToArray())
            item.Execute();
        Woken.Clear();
        return this;
    }

    private MachineDriver Hear(Bytes frame) => Step(machine => machine.OnFrame(machine.Connection, frame.ToArray()));

    private void Take()
    {
        var frames = new BytesReader(Effects.Output.WrittenSpan.ToArray());
        while (frames.Left > 0)
            Sent.Enqueue(frames.Buffer()!);

        Effects.Output.ResetWrittenCount();
        Dialed = Effects.Dial ?? (Effects.Drop ? null : Dialed);
        Dropped |= Effects.Drop;
        (Effects.Dial, Effects.Drop) = (null, false);
        Woken.AddRange(Effects.Work);
        Changes.AddRange(Effects.Changes);
        Attempts.AddRange(Effects.Attempts.Select(attempt => attempt.Why));
        Effects.Work.Clear();
        Effects.Changes.Clear();
        Effects.Attempts.Clear();
    }
}
