using System.Net;
using Quoll.Protocol;
using Quoll.Simulator.Clients;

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

    // If a fault interrupts such a session, the test waits until it has expired.
    private const int LeavingSessionMs = 6000;

    // While a test waits for something other than writes, the loaders continue slowly and leave the processor to it.
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(50);

    private readonly string _name = task.Name;
    private int _counterValue = task.Value;

    public static string[] Parents => ["/crash", Singles, Sequential, Pairs, Ephemerals];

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
        0 => CreateAsync($"{Singles}/{_name}-{turn}", CreateMode.Persistent, turn),
        1 => CreateAsync($"{Sequential}/n-", CreateMode.PersistentSequential, turn),
        2 => CreatePairAsync($"{Pairs}/a-{_name}-{turn}", $"{Pairs}/b-{_name}-{turn}"),
        3 when task.Shared is { } shared => ContendAsync(shared),
        _ => ledger.CountAsync(session, task.Counter, _counterValue++),
    };

    private async Task CreateAsync(string path, CreateMode mode, int turn)
    {
        var created = (await ledger.CreateAsync(session, path, $"{_name} {turn}", mode)).Read().String();
        if (turn % 3 == 0)
            await ledger.WriteAsync(session, Ask.Delete(created), [new(OpCode.Delete, created)]);
    }

    private async Task CreatePairAsync(string one, string other)
    {
        Operation[] creates = [new(OpCode.Create, one) { Value = "" }, new(OpCode.Create, other) { Value = "" }];
        var reply = await ledger.WriteAsync(session, Ask.Multi(Ask.Create(one), Ask.Create2(other)), creates);

        // A failed multi has no error in its header, but in its results: their type is -1, and 1 for a successful create.
        Assert.Equal(1, reply.Read().Int());
    }

    // Closing a session deletes its ephemeral znode.
    private async Task LeaveAsync(string path)
    {
        using var leaving = await RawSession.OpenAsync(at, timeout, LeavingSessionMs);
        await ledger.CreateAsync(leaving, path, path, CreateMode.Ephemeral);
        await ledger.WriteAsync(leaving, Ask.Close, [new(OpCode.Delete, path)]);
    }

    // The write requires the version that was read, so only one loader can write each version.
    private async Task ContendAsync(string shared)
    {
        var state = (await session.WatchAsync(shared))!;
        ledger.NoteRead(shared, state);
        await ledger.CountAsync(session, shared, state.Version, allowed: ErrorCode.BadVersion);
    }
}
