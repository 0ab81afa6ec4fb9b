using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Docs;

public sealed class LockSnippets : SnippetHost
{
    [Fact]
    public async Task A_lock_is_held_and_what_it_protects_is_fenced()
    {
        var (client, stop, data, archive) = (Connect(), Token, "text"u8.ToArray(), new Archive());

        var theLock = new DistributedLock(client, "/locks/report");
        await using LockHandle held = await theLock.AcquireAsync(stop);
        await WorkAsync(held.Lost);                                // fires when the lock is lost or may be lost
        await held.Fenced.PutAsync("/report", data);               // the server rejects this if the lock is lost
        await archive.SaveAsync(data, held.FencingToken);          // rejects tokens smaller than the largest it has seen

        Assert.Equal(data, (await client.GetAsync("/report", Token)).Data);
        await Assert.ThrowsAsync<InvalidOperationException>(() => archive.SaveAsync(data, held.FencingToken - 1));
    }

    [Fact]
    public async Task A_handle_is_passed_to_the_methods_that_need_the_lock()
    {
        var (client, stop) = (Connect(), Token);

        await using LockHandle held = await new DistributedLock(client, "/locks/invoices").AcquireAsync(stop);
        await SaveInvoiceAsync(held, 7);
        await SaveInvoiceAsync(held, 8);

        // The parameter shows that the caller must hold the lock. Only the caller disposes of the handle.
        static async Task SaveInvoiceAsync(LockHandle held, int number) =>
            await held.Fenced.CreateConfirmedAsync($"/invoice-{number}", "open", cancellationToken: held.Lost);

        Assert.Equal("open", (await client.GetAsync("/invoice-8", Token)).Text);
    }

    [Fact]
    public async Task A_lock_for_each_job_leaves_nothing_behind()
    {
        var clock = new TestClock();
        await using var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = clock });
        await using var other = zk.CreateClient();
        var (options, id, stop) = (other.Options, 7, Token);

        await using var client = new ZooKeeperClient(options with { ContainersBelow = ["/jobs"] });
        await using (LockHandle held = await new DistributedLock(client, $"/jobs/{id}/lock").AcquireAsync(stop))
            await WorkAsync(held.Lost);                            // afterwards, the server deletes all but /jobs

        clock.Advance(TimeSpan.FromMinutes(5));
        Assert.Empty((await other.GetChildrenAsync("/jobs", Token)).Names);
    }

    [Fact]
    public async Task A_rejected_fenced_create_is_caught_by_its_error()
    {
        var lines = new List<string>();
        await using var held = await new DistributedLock(Connect(), "/locks/invoices").AcquireAsync(Token);
        await held.Fenced.CreateAsync("/invoice-7", "open");

        try
        {
            await held.Fenced.CreateConfirmedAsync("/invoice-7", "open", cancellationToken: held.Lost);
        }
        catch (TransactionFailedException e) when (e.Error == ErrorCode.NodeExists)
        {
            Log("The invoice already exists.");
        }

        Assert.Single(lines);

        void Log(string line) => lines.Add(line);
    }

    [Fact]
    public async Task Other_locks_return_the_same_handles()
    {
        var (client, stop, done) = (Connect(), Token, new List<string>());

        var files = new ReadWriteLock(client, "/locks/files");
        await using (await files.AcquireReadAsync(stop))
            await ReadAsync();
        await using (await files.AcquireWriteAsync(stop))
            await WriteAsync();

        var slots = new DistributedSemaphore(client, "/locks/slots", leases: 3);
        await using LockHandle? slot = await slots.TryAcquireAsync(TimeSpan.FromSeconds(2), stop);

        var both = new MultiLock(client, ["/locks/accounts/1", "/locks/accounts/2"]);
        await using MultiLockHandle pair = await both.AcquireAsync(stop);

        Assert.Equal(["read", "written"], done);
        Assert.NotNull(slot);
        Assert.Equal(2, pair.Handles.Count);

        Task ReadAsync()
        {
            done.Add("read");
            return Task.CompletedTask;
        }

        Task WriteAsync()
        {
            done.Add("written");
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_leader_leads_until_it_has_done_its_work()
    {
        var (client, stop, data) = (Connect(), Token, "half"u8.ToArray());

        await client.TryCreateAsync("/progress");
        var election = new LeaderElection(client, "/master", new ElectionOptions { Identity = "host-7" });
        await election.RunAsync(async (leadership, lost) =>
        {
            await WorkAsync(lost);                                 // return to stop leading
            await leadership.Fenced.SetConfirmedAsync("/progress", data, cancellationToken: lost);
        }, stop);

        await using var latch = new LeaderLatch(client, "/master");
        await latch.WaitAsync(stop);
        if (latch.IsLeader)
            await WorkAsync(latch.Leadership?.Lost ?? stop);

        LockContender? leader = await election.GetLeaderAsync(stop);

        Assert.Equal(data, (await client.GetAsync("/progress", Token)).Data);
        Assert.True(leader?.IsHolder);
    }

    private static Task WorkAsync(CancellationToken lost)
    {
        Assert.False(lost.IsCancellationRequested);
        return Task.CompletedTask;
    }

    /// <summary>An external store that checks fencing tokens.</summary>
    internal sealed class Archive
    {
        private long _largest;

        public Task SaveAsync(byte[] data, long token)
        {
            Assert.NotEmpty(data);
            if (token < _largest)
                return Task.FromException(new InvalidOperationException("an older holder"));
            _largest = token;
            return Task.CompletedTask;
        }
    }
}
