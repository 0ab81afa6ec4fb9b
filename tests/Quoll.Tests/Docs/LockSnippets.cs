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
        using var lostOrStop = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, stop);
        await WorkAsync(lostOrStop.Token);
        await held.Fenced.PutAsync("/report", data, cancellationToken: stop);   // rejected if the lock is lost
        await archive.SaveAsync(data, held.FencingToken);          // rejects tokens below the largest it has seen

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

        await RunJobAsync();
        clock.Advance(TimeSpan.FromMinutes(5));
        Assert.Empty((await other.GetChildrenAsync("/jobs", Token)).Names);

        async Task RunJobAsync()
        {
            await using var client = new ZooKeeperClient(options with { ContainersBelow = ["/jobs"] });
            await using LockHandle held = await new DistributedLock(client, $"/jobs/{id}/lock").AcquireAsync(stop);
            using var lostOrStop = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, stop);
            await WorkAsync(lostOrStop.Token);                         // afterwards, the server deletes all but /jobs
        }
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
