using System.Net.Sockets;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Ensembles.RandomFaults;

/// <summary>
/// Pairs of clients that compete for a lock. A holder freezes after a while, so its rival sees its session expire.
/// </summary>
internal sealed class LockLoad(EnsembleRun ensemble, SessionLedger ledger)
{
    public const string Parent = "/locks";
    public static readonly SessionWaitTimeout Patient = new(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(10));

    private const int Locks = 8;
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(250);

    /// <summary>Throws an <see cref="IOException"/> if the session has left the connection.</summary>
    public static Reply Expect(Reply reply, params ErrorCode[] allowed)
    {
        RawSession.ThrowIfGone(reply);
        Assert.True(reply.Error == ErrorCode.Ok || allowed.Contains(reply.Error), $"a reply has {reply.Error}");
        return reply;
    }

    /// <summary>Runs until <paramref name="stop"/> fires, and then until all locks have expired.</summary>
    public async Task RunAsync(int seed, CancellationToken stop)
    {
        await AskAsync(ensemble[1], Ask.Create(Parent), ErrorCode.NodeExists);
        await Task.WhenAll(Enumerable.Range(0, 2 * Locks).Select(async number =>
        {
            var random = new Random(seed + number);
            while (!stop.IsCancellationRequested)
                await RunSessionAsync($"{Parent}/{number % Locks}", random, stop);
        }));
        await Deadline.UntilAsync(
            TimeSpan.FromMinutes(1), "all silent clients lose their locks",
            async () => (await AskAsync(ensemble[1], Ask.GetChildren(Parent))).Read().Strings().Length == 0);
    }

    /// <summary>Sends a request in a new session, until the server neither drops nor refuses it.</summary>
    public static Task<Reply> AskAsync(ServerProcess server, Ask ask, params ErrorCode[] allowed) =>
        Deadline.RetryAsync(TimeSpan.FromMinutes(1), $"{server.Address} serves a {ask.Op}", async () =>
        {
            using var session = await RawSession.OpenAsync(server.EndPoint, Patient);
            session.BreaksAt = ErrorCode.SystemError;
            return Expect((await session.AskEachAsync([ask, Ask.Close]))[0], allowed);
        });

    private async Task RunSessionAsync(string path, Random random, CancellationToken stop)
    {
        using var pace = new PeriodicTimer(Pace);
        var (turns, zxid) = (random.Next(4, 80), 0L);
        RawClient? previous = null;
        while (await GoesOnAsync())
        {
            var server = 1 + random.Next(ensemble.Servers.Count);
            try
            {
                using var client = await RawClient.DialAsync(ensemble[server].EndPoint, wait: TimeSpan.FromSeconds(4));
                var sent = ledger.Now;
                await client.ShakeHandsAsync(SessionLedger.TimeoutMs, previous, zxid);
                if (client.Timeout <= 0)
                {
                    if (previous is not null)
                        ledger.OnEnded(previous.SessionId);
                    return;
                }

                previous = client;
                ledger.OnReply(client.SessionId, server, sent, zxid);
                while (turns > 0 && await GoesOnAsync())
                {
                    (var holds, zxid) = await CompeteAsync(client, server, path);
                    turns -= holds ? 1 : 0;
                }

                while (!ledger.HasEnded(client.SessionId) && await GoesOnAsync())
                {
                    // The client is frozen: its connection stays open, and it sends nothing.
                }

                return;
            }
            catch (Exception e)
                when (e is IOException or SocketException or TimeoutException or OperationCanceledException)
            {
                // Resume the session on a new connection.
            }
        }

        async Task<bool> GoesOnAsync() =>
            await pace.WaitForNextTickAsync(CancellationToken.None) && !stop.IsCancellationRequested;
    }

    // A holder only reads, which a server can answer without its leader. A full disk refuses the create.
    private async Task<(bool Holds, long Zxid)> CompeteAsync(RawClient client, int server, string path)
    {
        var read = await CallAsync(Ask.Exists(path), ErrorCode.NoNode);
        var owner = read.Error == ErrorCode.Ok ? read.Read().Stat().Owner : 0;
        ledger.OnOwner(path, owner, read.Zxid);
        if (owner != 0)
            return (owner == client.SessionId, read.Zxid);

        var create = Ask.Create(path, "", CreateMode.Ephemeral);
        var created = await CallAsync(create, ErrorCode.NodeExists, ErrorCode.SystemError);
        if (created.Error == ErrorCode.Ok)
            ledger.OnOwner(path, client.SessionId, created.Zxid);
        return (created.Error == ErrorCode.Ok, created.Zxid);

        async Task<Reply> CallAsync(Ask ask, params ErrorCode[] allowed)
        {
            var sent = ledger.Now;
            var reply = Expect(await client.CallAsync(ask), allowed);
            ledger.OnReply(client.SessionId, server, sent, reply.Zxid);
            return reply;
        }
    }
}
