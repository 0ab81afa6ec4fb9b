using Quoll.Client;
using Quoll.Core.Requests;
using Quoll.Protocol;
using Write = Quoll.Tools.Subtrees.WriteBatches.Write;

namespace Quoll.Tools.Subtrees;

/// <summary>
/// Reads and raises sequence counters through a client. A step creates and deletes a child, which adds one on any
/// server. If the child's name asks for it, Quoll's leader jumps to a given number instead.
/// </summary>
internal static class SequenceCounters
{
    /// <summary>This many steps take some seconds, and 150 MB of log.</summary>
    public const int MaxSteps = 1_000_000;

    public const int LogBytesOfStep = 150;

    /// <summary>Asks the leader whether it can jump, with a transaction that fails on every server.</summary>
    public static async Task<bool> CanJumpAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var path = "/" + CounterJump.NameFor(0);
        try
        {
            await client.CommitAsync(new Transaction().Create(path).Create(path), stop);
            return false;
        }
        catch (TransactionFailedException e)
        {
            return e.Error == CounterJump.Supported;
        }
    }

    public static Write StepTo(string parent, long counter)
    {
        var path = ZnodeCopy.PathIn(parent, "/" + CounterJump.NameFor(counter));
        return new Write(parent, 2 * (path.Length + 40), next => next.Create(path).Delete(path))
        {
            Counts = false,
            Operations = 2,
        };
    }

    /// <summary>Raises a counter unless it is high enough. Returns the reason for a failure, or null.</summary>
    public static async Task<string?> EnsureAsync(
        ZooKeeperClient client, string path, long target, long maxSteps, CancellationToken stop)
    {
        var batches = new WriteBatches(client, stop);
        try
        {
            if (await ReadAsync(client, path, stop) >= target)
                return null;
            await batches.AddAsync(StepTo(path, target));
            await batches.FlushAsync();
            var counter = await ReadAsync(client, path, stop);
            if (target - counter > maxSteps)
                return "that needs a current Quoll server as the leader, and the admin permission";
            while (counter < target)
                await batches.AddAsync(StepTo(path, ++counter));
            await batches.FlushAsync();
            return null;
        }
        catch (ZooKeeperException e) when (e.Error == ErrorCode.NoNode)
        {
            return null;   // the server removes an empty container, and its counter with it
        }
        catch (ZooKeeperException e) when (e is NoAuthException or TransactionFailedException)
        {
            return $"the server has refused to show or to raise it ({e.Error})";
        }
    }

    // Unlike exists, this request also works with the admin permission alone.
    public static async Task<long> ReadAsync(ZooKeeperClient client, string path, CancellationToken stop) =>
        ZnodeCopy.CounterOf((await client.GetAclAsync(path, stop)).Stat);
}
