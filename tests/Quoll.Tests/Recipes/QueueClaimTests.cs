using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>A consumer of a work queue whose claim fails.</summary>
public sealed class QueueClaimTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_consumer_gets_an_item_that_was_given_back_before_it_learned_that_its_claim_failed()
    {
        await using var zk = await Ensembles.StartAsync();
        var line = new ScriptedLine(zk);
        var pool = new UnfairPool();
        await using var client = new ZooKeeperClient(line.Options with { Schedule = pool.Schedule });
        await using var other = zk.CreateClient();
        await new WorkQueue(other, "/queue").EnqueueAsync("mail"u8.ToArray(), null, Token);
        var name = Assert.Single((await other.GetChildrenAsync("/queue/entries", Token)).Names);
        var claim = line.HoldRequest(OpCode.Multi);
        var taking = new WorkQueue(client, "/queue").TakeAsync(Token).AsTask();
        await claim.UntilReachedAsync();

        // Another consumer claims the item first, and gives it back. After the sync, both events have been read.
        await other.CreateAsync($"/queue/taken/{name}", cancellationToken: Token);
        claim.Release();
        var refusal = await pool.FirstTransaction.WaitAsync(Timeout, Token);
        await other.DeleteAsync($"/queue/taken/{name}", cancellationToken: Token);
        await client.SyncAsync("/queue", Token);
        refusal.Execute();

        await using var item = await taking.WaitAsync(Timeout, Token);
        Assert.Equal("mail"u8.ToArray(), item.Data.ToArray());
    }

    [Fact]
    public async Task A_consumer_gets_an_item_although_the_parent_of_the_claims_was_deleted()
    {
        await using var zk = await Ensembles.StartAsync();
        var line = new ScriptedLine(zk);
        await using var client = new ZooKeeperClient(line.Options);
        await using var other = zk.CreateClient();
        await new WorkQueue(other, "/queue").EnqueueAsync("mail"u8.ToArray(), null, Token);
        var claim = line.HoldRequest(OpCode.Multi);
        var taking = new WorkQueue(client, "/queue").TakeAsync(Token).AsTask();
        await claim.UntilReachedAsync();

        await other.DeleteAsync("/queue/taken", cancellationToken: Token);
        claim.Release();

        await using var item = await taking.WaitAsync(Timeout, Token);
        Assert.Equal("mail"u8.ToArray(), item.Data.ToArray());
    }

    /// <summary>
    /// Runs a client's work items in order, except the answer to its first transaction. The test runs that one later,
    /// as a busy thread pool may.
    /// </summary>
    private sealed class UnfairPool
    {
        private readonly Lock _gate = new();
        private readonly TaskCompletionSource<Request> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private Task _last = Task.CompletedTask;

        public Task<Request> FirstTransaction => _first.Task;

        public void Schedule(IThreadPoolWorkItem item)
        {
            if (item is Request { OpCode: OpCode.Multi } answer && _first.TrySetResult(answer))
                return;
            lock (_gate)
                _last = _last.ContinueWith(_ => item.Execute(), TaskScheduler.Default);
        }
    }
}
