using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Ensembles;

/// <summary>All ways to synchronise a server that was away with the leader, with both kinds of servers on both sides.</summary>
public sealed class SynchronisationTests
{
    private const ServerKind Apache = ServerKind.Apache;
    private const ServerKind Quoll = ServerKind.Quoll;
    private const int Clients = 5;
    private const int Writes = 300;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    public static TheoryData<ServerKind, ServerKind> Pairs => new() { { Quoll, Quoll }, { Quoll, Apache }, { Apache, Quoll } };

    [Theory, MemberData(nameof(Pairs))]
    public async Task A_server_gets_what_it_missed_and_everything_if_it_lost_its_disk(ServerKind leads, ServerKind follows)
    {
        // A snapshot that Apache's server writes while it applies a long history may be several changes ahead of its own digest.
        await using var ensemble = await EnsembleRun.StartAsync(new EnsemblePlan(follows, leads, leads)
        {
            Leader = 3,
            OwnSettings = number => number == 1 && follows == ServerKind.Apache ? ["snapCount=20000"] : [],
        });
        await ensemble.ExplainAsync(async () =>
        {
            var away = ensemble.Servers[0];
            await ensemble.MakeLeadAsync(ensemble.Servers[2]);
            await WriteAsync(ensemble.Servers[2], "/before");
            away.Kill();
            await WriteAsync(ensemble.Servers[2], "/meanwhile");
            await ensemble.AssertAllTheSameAsync();

            away.Kill();
            Directory.Delete(away.VersionDirectory, recursive: true);
            await WriteAsync(ensemble.Servers[2], "/after");
            await ensemble.AssertAllTheSameAsync();

            // The received data must be on its own disk, so that it survives a restart.
            away.Kill();
            await ensemble.AssertAllTheSameAsync();
        });
    }

    [Theory, MemberData(nameof(Pairs))]
    public async Task A_change_that_only_a_lost_leader_had_on_disk_is_discarded(ServerKind leads, ServerKind follows)
    {
        await using var ensemble = await EnsembleRun.StartAsync(new EnsemblePlan(leads, leads, follows) { Leader = 3 });
        await ensemble.ExplainAsync(async () =>
        {
            var lost = ensemble.Servers[2];
            await ensemble.MakeLeadAsync(lost);
            await WriteAsync(lost, "/before");
            using (var session = await RawSession.OpenAsync(lost.EndPoint))
            {
                Suspend(ensemble);
                var unheard = session.CreateAsync("/never-said-yes-to", "");
                await Deadline.UntilAsync(WaitTimeout, "the log has it", () => Task.FromResult(LogHas(lost, "/never-said-yes-to"u8)));
                lost.Kill();
                await Assert.ThrowsAsync<IOException>(() => unheard);
            }

            await StartAnewAsync(ensemble);
            await WriteAsync(ensemble.Servers[0], "/after");
            for (var start = 0; start < 2; start++)
            {
                await ensemble.AssertAllTheSameAsync();
                using (var session = await RawSession.OpenAsync(lost.EndPoint))
                    Assert.Null(await session.GetAsync("/never-said-yes-to"));
                lost.Kill();
            }
        });
    }

    [Theory]
    [InlineData(Apache, Quoll)]
    [InlineData(Quoll, Apache)]
    public async Task An_observer_serves_and_its_sessions_move_to_voters_and_back(ServerKind votes, ServerKind observes)
    {
        await using var ensemble = await EnsembleRun.StartAsync([votes, observes, votes], observes);
        await ensemble.ExplainAsync(async () =>
        {
            var observer = ensemble.Servers[3];
            Assert.Contains("Mode: observer", await observer.AskAsync("srvr"), StringComparison.Ordinal);
            await WriteAsync(observer, "/through-the-observer");
            using var session = await RawSession.OpenAsync(observer.EndPoint);
            Assert.Equal(ErrorCode.Ok, (await session.CreateAsync("/mine", "", flags: 1)).Error);
            var current = session;
            foreach (var next in (ServerProcess[])[ensemble.Servers[0], ensemble.Servers[1], ensemble.Servers[2], observer])
            {
                var moved = await MoveAsync(current, next);
                current.Dispose();
                current = moved;
                Assert.Equal(ErrorCode.Ok, (await current.SyncAsync()).Error);
                Assert.NotNull(await current.GetAsync("/mine"));
                Assert.Equal(ErrorCode.Ok, (await current.SetAsync("/mine", next.Address, -1)).Error);
            }

            // The leader dies. When there is a new one, the session continues at the observer.
            (await ensemble.LeaderAsync()).Kill();
            current.Dispose();
            await ensemble.AgreeAsync();
            using var last = await MoveAsync(current, observer);
            Assert.NotNull(await last.GetAsync("/mine"));
            Assert.Equal(ErrorCode.Ok, (await last.CloseAsync()).Error);
            await ensemble.AssertAllTheSameAsync();
            using var other = await RawSession.OpenAsync(ensemble.Servers[0].Port);
            Assert.Null(await other.GetAsync("/mine"));
        });
    }

    // An Apache leader writes its tree to the learner while the tree changes.
    [Theory, MemberData(nameof(Pairs))]
    public async Task A_server_that_lost_its_disk_gets_everything_while_clients_write(ServerKind leads, ServerKind follows)
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(follows, leads, leads) { Leader = 3, Timing = Timeouts.Failover });
        await ensemble.ExplainAsync(async () =>
        {
            var lost = ensemble.Servers[0];
            await ensemble.MakeLeadAsync(ensemble.Servers[2]);
            for (var i = 0; i < 20; i++)
                await WriteAsync(ensemble.Servers[2], $"/much-{i}");
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            for (var round = 0; round < 2; round++)
            {
                await load.UntilAcknowledgedAsync(Writes);
                lost.Kill();
                Directory.Delete(lost.VersionDirectory, recursive: true);
                lost.Begin();
                await ensemble.AgreeAsync();
            }

            await load.UntilAcknowledgedAsync(Writes);
            await load.FinishAsync();
        });
    }

    // An Apache learner expects the leader's replies in the order of its requests, over all its clients.
    [Theory]
    [InlineData(Quoll, Apache)]
    [InlineData(Apache, Quoll)]
    public async Task Syncs_of_one_client_do_not_hold_up_the_changes_of_another(ServerKind leads, ServerKind learns)
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(learns, leads, leads) { Observers = [learns], Leader = 3 });
        await ensemble.ExplainAsync(async () =>
        {
            await ensemble.MakeLeadAsync(ensemble.Servers[2]);
            foreach (var server in (ServerProcess[])[ensemble.Servers[0], ensemble.Servers[3]])
            {
                using var one = await RawSession.OpenAsync(server.EndPoint);
                using var other = await RawSession.OpenAsync(server.EndPoint);
                var path = $"/{ensemble.NumberOf(server)}";
                Assert.Equal(ErrorCode.Ok, (await one.CreateAsync(path, "")).Error);
                var asked = Enumerable.Range(0, Writes)
                    .SelectMany(i => (Task<Reply>[])[one.SyncAsync(), other.SetAsync(path, $"{i}", -1)]).ToList();
                Assert.All(
                    await Task.WhenAll(asked).WaitAsync(WaitTimeout), reply => Assert.Equal(ErrorCode.Ok, reply.Error));
                using var third = await RawSession.OpenAsync(server.EndPoint);
                Assert.Equal($"{Writes - 1}", (await third.GetAsync(path))!.Data);
            }
        });
    }

    private static async Task WriteAsync(ServerProcess server, string path)
    {
        using var session = await RawSession.OpenAsync(server.EndPoint);
        Assert.Equal(ErrorCode.Ok, (await session.CreateAsync(path, path)).Error);
        var writes = Enumerable.Range(0, 100).Select(i => session.CreateAsync($"{path}/{i}", "x")).ToList();
        Assert.All(await Task.WhenAll(writes), reply => Assert.Equal(ErrorCode.Ok, reply.Error));
    }

    // A server that lags behind the session's last zxid refuses the session, and the client retries.
    private static Task<RawSession> MoveAsync(RawSession session, ServerProcess to) =>
        Deadline.PollAsync(WaitTimeout, $"the session continues at {to.Address}", async () =>
        {
            try
            {
                return await RawSession.ResumeAsync(to.EndPoint, session);
            }
            catch (EndOfStreamException)
            {
                return null;
            }
        });

    private static void Suspend(EnsembleRun ensemble)
    {
        ensemble.Servers[0].Suspend();
        ensemble.Servers[1].Suspend();
    }

    // Kills the suspended servers, so that they never read what they were sent.
    private static Task StartAnewAsync(EnsembleRun ensemble)
    {
        foreach (var server in ensemble.Servers.Take(2))
        {
            server.Kill();
            server.Begin();
        }

        return ensemble.AgreeAsync();
    }

    private static bool LogHas(ServerProcess server, ReadOnlySpan<byte> path)
    {
        foreach (var log in Directory.GetFiles(server.VersionDirectory, "log.*"))
        {
            if (File.ReadAllBytes(log).AsSpan().IndexOf(path) >= 0)
                return true;
        }

        return false;
    }
}
