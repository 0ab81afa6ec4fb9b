using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Tests.Docs.BadDays;

/// <summary>An example that works once while it holds something, as "Rules for all recipes" describes.</summary>
public abstract class HolderExample : Example
{
    protected override Reaction On(BadDay day) => day switch
    {
        BadDay.EarlyStart => Reaction.Throws<ConnectionLossException>(),
        BadDay.FailingWork => Reaction.Throws<IOException>(),
        _ => Reaction.IsCancelled,
    };

    protected override Task<Reaction> FinishAsync()
    {
        Work.Finish();
        return Task.FromResult(Reaction.Returns);
    }

    protected Task WorkAsync(CancellationToken token) => Work.RunAsync(token);
}

public sealed class LockExample : HolderExample
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var (data, archive) = ("text"u8.ToArray(), new LockSnippets.Archive());

        var theLock = new DistributedLock(client, "/locks/report");
        await using LockHandle held = await theLock.AcquireAsync(stop);
        using var lostOrStop = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, stop);
        await WorkAsync(lostOrStop.Token);
        await held.Fenced.PutAsync("/report", data, cancellationToken: stop);   // rejected if the lock is lost
        await archive.SaveAsync(data, held.FencingToken);          // rejects tokens below the largest it has seen
    }
}

public sealed class LockForEachJobExample : HolderExample
{
    protected override Task RunAsync(ZooKeeperClient client, CancellationToken stop) =>
        RunAsync(client.Options, 7, stop);

    private async Task RunAsync(ZooKeeperClientOptions options, int id, CancellationToken stop)
    {
        await using var client = new ZooKeeperClient(options with { ContainersBelow = ["/jobs"] });
        await using LockHandle held = await new DistributedLock(client, $"/jobs/{id}/lock").AcquireAsync(stop);
        using var lostOrStop = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, stop);
        await WorkAsync(lostOrStop.Token);                         // afterwards, the server deletes all but /jobs
    }
}

/// <summary>The fault comes during the write.</summary>
public class WriteLockExample : HolderExample
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var files = new ReadWriteLock(client, "/locks/files");
        await using (LockHandle held = await files.AcquireReadAsync(stop))
        {
            using var lostOrStop = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, stop);
            await ReadAsync(lostOrStop.Token);
        }

        await using (LockHandle held = await files.AcquireWriteAsync(stop))
        {
            using var lostOrStop = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, stop);
            await WriteAsync(lostOrStop.Token);
        }
    }

    protected virtual Task ReadAsync(CancellationToken token) => Task.CompletedTask;

    private Task WriteAsync(CancellationToken token) => WorkAsync(token);
}

/// <summary>The fault comes during the read.</summary>
public sealed class ReadLockExample : WriteLockExample
{
    protected override Task ReadAsync(CancellationToken token) => WorkAsync(token);
}

public sealed class SemaphoreExample : HolderExample
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var slots = new DistributedSemaphore(client, "/locks/slots", leases: 3);
        await using LockHandle? slot = await slots.TryAcquireAsync(TimeSpan.FromSeconds(2), stop);
        if (slot is null)
            return;                                                // others hold all three leases
        using var lostOrStop = CancellationTokenSource.CreateLinkedTokenSource(slot.Lost, stop);
        await WorkAsync(lostOrStop.Token);
    }
}

public sealed class MultiLockExample : HolderExample
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var both = new MultiLock(client, ["/locks/accounts/1", "/locks/accounts/2"]);
        await using MultiLockHandle pair = await both.AcquireAsync(stop);
        using var lostOrStop = CancellationTokenSource.CreateLinkedTokenSource(pair.Lost, stop);
        await WorkAsync(lostOrStop.Token);
    }
}

public sealed class LatchExample : HolderExample
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        await using var latch = new LeaderLatch(client, "/master");
        LockHandle leadership = await latch.WaitAsync(stop);       // the latch disposes of this handle
        using var lostOrStop = CancellationTokenSource.CreateLinkedTokenSource(leadership.Lost, stop);
        await WorkAsync(lostOrStop.Token);
    }

    protected override Reaction On(BadDay day) => day == BadDay.EarlyStart ? Reaction.GoesOn : base.On(day);
}

public sealed class ElectionExample : HolderExample
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var data = "half"u8.ToArray();

        var election = new LeaderElection(client, "/master", new ElectionOptions { Identity = "host-7" });
        await election.RunAsync(async (leadership, token) =>
        {
            await client.TryCreateAsync("/progress", cancellationToken: token);
            await WorkAsync(token);                                // cancelled by a loss, and by stop
            await leadership.Fenced.SetConfirmedAsync("/progress", data, cancellationToken: token);
        }, stop);

        Assert.Equal(data, (await Other.GetAsync("/progress", stop)).Data);
    }

    protected override Reaction On(BadDay day) =>
        day is BadDay.FailingWork or BadDay.Stop or BadDay.StopWithoutServers ? base.On(day) : Reaction.GoesOn;
}

public sealed class SessionLeaseExample : HolderExample
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        await using var closing = client;
        using var work = CancellationTokenSource.CreateLinkedTokenSource(stop);

        ZooKeeperSession session = await client.GetSessionAsync(stop);
        using var onLapse = session.Lease.Register(() => Pause());               // the session may have ended
        using var onEnd = session.Ended.Register(() => Stop());                  // the session has ended
        await client.InSession(session).CreateAsync("/here", default, CreateMode.Ephemeral, stop);

        await WorkAsync(work.Token);

        void Pause() => work.Cancel();

        void Stop() => work.Cancel();
    }

    // The tokens follow the session, and not the znode.
    protected override Reaction On(BadDay day) => day == BadDay.DeletedPath ? Reaction.GoesOn : base.On(day);

    protected override Task<bool> IsWorkingAsync() => Task.FromResult(Work.IsRunning);
}
