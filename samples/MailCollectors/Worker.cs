using System.Diagnostics;
using Quoll.Recipes;

namespace Quoll.Samples.MailCollectors;

/// <summary>Collects the accounts of its partitions every few seconds, and publishes its load.</summary>
internal sealed class Worker(string name, Accounts accounts, ArchiveClient archive)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MailServersTakeTheirTime = TimeSpan.FromMilliseconds(5);

    private int _owned;
    private int _collected;

    public static async Task RunAsync(SampleRun run)
    {
        var name = run.Arguments[0];
        await using var client = await run.ConnectAsync();
        using var archive = await ArchiveClient.ConnectAsync(client, name, run.Stop);
        var group = new PartitionGroup(client, "/mail/accounts", Accounts.Partitions);
        var worker = new Worker(name, new Accounts(group), archive);
        await using var listed = await new GroupMembership(client, "/mail/workers").JoinAsync(name, worker.TakeLoad().Write(), run.Stop);
        Console.WriteLine($"{name} collects, process {Environment.ProcessId}");

        // A worker without an archive must leave, or it would keep its partitions. If one loop fails, both end.
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(run.Stop, archive.Closed);
        Task[] loops =
            [group.RunAsync(name, worker.CollectAsync, ending.Token), worker.TellLoadAsync(listed, ending.Token)];
        await Task.WhenAny(loops);
        await ending.CancelAsync();
        try
        {
            await Task.WhenAll(loops);
        }
        catch (OperationCanceledException) when (archive.Closed.IsCancellationRequested)
        {
            Console.WriteLine($"{name} leaves: its connection to the archive has ended.");
        }
    }

    // Runs for each owned partition. The group hands the partition over when this function has ended after its token.
    private async Task CollectAsync(PartitionLease lease, CancellationToken token)
    {
        var mine = accounts.In(lease.Partition);
        Interlocked.Add(ref _owned, mine.Count);

        // The archive must know the new token at once, so that it refuses deliveries of the previous owner.
        var isOurs = await PutAsync(lease, mail: 0);
        for (var pause = Random.Shared.NextDouble() * Period; isOurs && !token.IsCancellationRequested; pause = Period)
        {
            // Simulates the requests to the accounts' mail servers.
            await Task.Delay(MailServersTakeTheirTime, CancellationToken.None);
            isOurs = await PutAsync(lease, mine.Count);
            await Task.Delay(pause, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Interlocked.Add(ref _owned, -mine.Count);
        await PutAsync(lease, mail: 0);
    }

    /// <returns>False if this worker no longer owns the partition.</returns>
    private async Task<bool> PutAsync(PartitionLease lease, int mail)
    {
        // Read the time before checking the lease: this proves that the worker owned the partition at that time.
        var time = Stopwatch.GetTimestamp();
        if (lease.IsLost)
            return false;
        if (await archive.PutAsync(new Delivery(lease.Partition, lease.FencingToken, time, mail)))
        {
            Interlocked.Add(ref _collected, mail);
            return true;
        }

        Console.WriteLine($"{name} was refused for partition {lease.Partition}, {(lease.IsLost ? "which it had lost" : "WHICH IT OWNS")}");
        return false;
    }

    private async Task TellLoadAsync(EphemeralRegistration listed, CancellationToken stop)
    {
        using var everySecond = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await everySecond.WaitForNextTickAsync(stop))
            await listed.UpdateAsync(TakeLoad().Write(), stop);
    }

    private Load TakeLoad() => new(Environment.ProcessId, Volatile.Read(ref _owned), Interlocked.Exchange(ref _collected, 0));
}
