using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Crash;

/// <summary>Runs several loaders at once, on servers that the test kills.</summary>
internal sealed class CrashLoad : IAsyncDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly IReadOnlyList<ServerProcess> _servers;
    private readonly Ledger _ledger;
    private readonly List<RawSession> _sessions = [];
    private readonly List<Task> _loads = [];

    private CrashLoad(IReadOnlyList<ServerProcess> servers, Ledger ledger)
    {
        _servers = servers;
        _ledger = ledger;
    }

    /// <summary>Creates the parents of all znodes that the loaders write, and their counters.</summary>
    public static async Task PrepareAsync(ServerProcess server, Ledger ledger, int loaders)
    {
        using var session = await RawSession.OpenAsync(server.EndPoint);
        var counters = Enumerable.Range(0, loaders).Select(Loader.CounterPath).Append(Loader.Shared);
        foreach (var path in Loader.Parents.Concat(counters))
            await ledger.CreateAsync(session, path, "0");
    }

    /// <summary>Starts the loaders, distributed over the servers.</summary>
    public static async Task<CrashLoad> BeginAsync(IReadOnlyList<ServerProcess> servers, Ledger ledger, int loaders, string round)
    {
        var load = new CrashLoad(servers, ledger);
        try
        {
            for (var number = 0; number < loaders; number++)
                await load.AddPatientlyAsync(number, $"{round}-{number}");
            return load;
        }
        catch
        {
            await load.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until <paramref name="count"/> more writes are acknowledged.</summary>
    public Task UntilAcknowledgedAsync(int count)
    {
        // A loader that ends while its server is alive has found an error, which EndAsync throws.
        var enough = _ledger.Await(count);
        return Deadline.UntilAsync(
            WaitTimeout, "enough acknowledged writes",
            () => Task.FromResult(_ledger.Acknowledged >= enough || _loads.Exists(load => load.IsCompleted)), Explain);
    }

    /// <summary>Waits for more acknowledged writes by the loaders whose servers are still alive; the others have ended.</summary>
    public Task UntilSurvivorsAcknowledgedAsync(int count)
    {
        var enough = _ledger.Await(count);
        return Deadline.UntilAsync(
            WaitTimeout, "enough acknowledged writes of the survivors",
            () => Task.FromResult(_ledger.Acknowledged >= enough || _loads.TrueForAll(load => load.IsCompleted)), Explain);
    }

    /// <summary>Closes all connections, which ends the loaders. Throws the error that one of them has found.</summary>
    public Task CutAsync()
    {
        _sessions.ForEach(session => session.Dispose());
        return EndAsync();
    }

    /// <summary>Waits for the loaders after their server has died. Throws the error that one of them has found.</summary>
    public Task EndAsync() => Task.WhenAll(_loads).WaitAsync(WaitTimeout, TestContext.Current.CancellationToken);

    public ValueTask DisposeAsync()
    {
        _sessions.ForEach(session => session.Dispose());
        return ValueTask.CompletedTask;
    }

    // An Apache server that has just restarted may close a connection that was opened too early. It may still have executed the requests.
    private async Task AddPatientlyAsync(int number, string name)
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                await AddAsync(number, $"{name}-{attempt}");
                return;
            }
            catch (IOException) when (attempt < 2)
            {
                // Retry on a new connection and under another name.
            }
        }
    }

    private async Task AddAsync(int number, string name)
    {
        var at = _servers[number % _servers.Count].EndPoint;
        var session = await RawSession.OpenAsync(at);
        _sessions.Add(session);
        Assert.Equal(ErrorCode.Ok, (await session.SyncAsync()).Error);
        var counter = Loader.CounterPath(number);
        var counted = (await session.GetAsync(counter))!.Version;

        // The session survives the crash, and so must this znode.
        var stays = $"{Loader.Ephemerals}/stays-{name}";
        await _ledger.CreateAsync(session, stays, stays, CreateMode.Ephemeral);
        _ledger.Ephemerals.Add(stays, session);
        var loader = new Loader(at, session, _ledger, new LoaderTask(name, counter, counted));
        _loads.Add(Task.Run(() => loader.RunAsync()));
    }

    private string Explain() => string.Join('\n', _servers.Select(server => server.Output));
}
