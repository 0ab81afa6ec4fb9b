using System.Globalization;
using System.Net;
using Quoll.Protocol;

namespace Quoll.Interop.Crash;

/// <summary>The task of a loader.</summary>
/// <param name="Name">Part of the names of all znodes that it creates.</param>
/// <param name="Counter">A counter that no other loader increments.</param>
/// <param name="Value">The current value of the counter.</param>
/// <param name="Shared">A counter that other loaders increment, too.</param>
internal sealed record LoaderTask(string Name, string Counter, int Value, string? Shared = null);

/// <summary>A connection that writes until the server dies, at full speed unless the ledger is far ahead.</summary>
internal sealed class Loader(IPEndPoint at, RawSession session, Ledger ledger, LoaderTask task, SessionWaitTimeout? timeout = null)
{
    public const string Singles = "/crash/singles";
    public const string Sequential = "/crash/sequential";
    public const string Pairs = "/crash/pairs";
    public const string Ephemerals = "/crash/ephemerals";

    /// <summary>A counter that all loaders may increment.</summary>
    public const string Shared = "/crash/counter-shared";

    // The number of requests in flight.
    private const int Window = 8;

    // The number of turns after which another session is opened and closed.
    private const int LeaveEvery = 40;

    // While a test waits for something other than writes, the loaders continue slowly and leave the processor to it.
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(50);

    private readonly string _name = task.Name;
    private int _counterValue = task.Value;

    public static string CounterPath(int loader) => $"/crash/counter-{loader}";

    /// <summary>Writes until <paramref name="stop"/> fires or the connection breaks. Throws if it finds an error.</summary>
    public async Task RunAsync(CancellationToken stop = default)
    {
        var waiting = new Queue<Task>();
        try
        {
            for (var turn = 0; !stop.IsCancellationRequested; turn++)
            {
                waiting.Enqueue(WriteAsync(turn));
                if (waiting.Count == Window)
                    await waiting.Dequeue();
                if (ledger.IsFarAhead)
                    await Task.Delay(Rest, CancellationToken.None);
            }

            while (waiting.TryDequeue(out var last))
                await last;
        }
        catch (IOException)
        {
            // Replies that arrived before the end count, and their errors must be thrown.
            await Task.WhenAll(waiting.Select(EndedByCrashAsync));
        }
    }

    private static async Task EndedByCrashAsync(Task write)
    {
        try
        {
            await write;
        }
        catch (IOException)
        {
            // The outcome of the write is unknown.
        }
    }

    private Task WriteAsync(int turn) => (turn % 5) switch
    {
        _ when turn % LeaveEvery == LeaveEvery - 1 => LeaveAsync($"{Ephemerals}/leaves-{_name}-{turn}"),
        0 => CreateAsync($"{Singles}/{_name}-{turn}", deletesIt: turn % 3 == 0),
        1 => CreateSequentialAsync($"{_name} {turn}", deletesIt: turn % 3 == 0),
        2 => CreatePairAsync($"{Pairs}/a-{_name}-{turn}", $"{Pairs}/b-{_name}-{turn}"),
        3 when task.Shared is { } shared => ContendAsync(shared),
        _ => CountAsync(task.Counter),
    };

    private async Task CreateAsync(string path, bool deletesIt)
    {
        var reply = await DoAsync(path, () => session.CreateAsync(path, path));
        ledger.NoteCreated(path, reply.Zxid);
        if (deletesIt)
            await DeleteAsync(path);
    }

    private async Task CreateSequentialAsync(string data, bool deletesIt)
    {
        var reply = await DoAsync(Sequential, () => session.CreateAsync($"{Sequential}/n-", data, flags: 2));
        var path = reply.Read().String();
        ledger.NoteSequential(path, reply.Zxid);
        if (deletesIt)
            await DeleteAsync(path);
    }

    private async Task DeleteAsync(string path)
    {
        ledger.ExpectDeletion(path);
        var reply = await DoAsync(path, () => session.DeleteAsync(path));
        ledger.NoteDeleted(path, reply.Zxid);
    }

    private async Task CreatePairAsync(string one, string other)
    {
        var reply = await DoAsync(one, () => session.CreateBothAsync(one, other));

        // A failed multi has no error in its header, but in its results: their type is -1, and 1 for a successful create.
        Assert.Equal(1, reply.Read().Int());
        ledger.NotePair(one, other, reply.Zxid);
    }

    // Closing a session deletes its ephemeral znode.
    private async Task LeaveAsync(string path)
    {
        using var leaving = await RawSession.OpenAsync(at, timeout);
        var created = await DoAsync(path, () => leaving.CreateAsync(path, path, flags: 1));
        ledger.NoteCreated(path, created.Zxid);
        ledger.ExpectDeletion(path);
        var closed = await DoAsync(path, leaving.CloseAsync);
        ledger.NoteDeleted(path, closed.Zxid);
    }

    private async Task CountAsync(string counter)
    {
        var value = ++_counterValue;
        var reply = await DoAsync(counter, () => session.SetAsync(counter, value.ToString(CultureInfo.InvariantCulture), value - 1));
        ledger.NoteCounter(counter, value, reply.Zxid);
    }

    // The write requires the version that was read, so only one loader can write each version.
    private async Task ContendAsync(string shared)
    {
        var state = (await session.WatchAsync(shared))!;
        ledger.NoteRead(shared, state);
        var before = ledger.HighestZxid;
        var next = state.Version + 1;
        var reply = await session.SetAsync(shared, next.ToString(CultureInfo.InvariantCulture), state.Version);
        if (reply.Error == ErrorCode.BadVersion)
            return;
        AssertDone(reply, shared, before);
        ledger.NoteCounter(shared, next, reply.Zxid);
    }

    private async Task<Reply> DoAsync(string path, Func<Task<Reply>> request)
    {
        var before = ledger.HighestZxid;
        var reply = await request();
        AssertDone(reply, path, before);
        return reply;
    }

    // The zxid must be above those of all writes that any client had acknowledged before this request was sent.
    private static void AssertDone(Reply reply, string path, long before)
    {
        RawSession.ThrowIfGone(reply);
        Assert.True(reply.Error == 0, $"{path}: error {reply.Error}");
        Assert.True(reply.Zxid > before, $"{path}: written at {reply.Zxid:x}, after {before:x} was acknowledged");
    }
}
