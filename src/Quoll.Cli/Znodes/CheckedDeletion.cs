using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Server.Config;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary>
/// Deletes the znodes of a <see cref="DeletionPlan"/> in batches. It reads their stats again just before each batch,
/// skips those that have changed, and deletes the others with their versions.
/// </summary>
internal sealed class CheckedDeletion(Invocation invocation, ZooKeeperClient client)
{
    private const int MaxBatch = 1000;
    private const int BytesOfOperation = 60;

    private readonly int[] _counts = new int[Enum.GetValues<Outcome>().Length];
    private string? _firstRefused;

    // The last transaction before the first delete.
    private long? _before;

    private enum Outcome
    {
        Deleted,
        Changed,
        Vanished,
        NotEmpty,
        Refused,

        /// <summary>The reply was lost.</summary>
        Unknown,
    }

    /// <summary>Deletes, and reports the counts, also after an error or Ctrl+C.</summary>
    /// <exception cref="ZooKeeperException">A reply was lost, or the server cannot continue.</exception>
    public async Task RunAsync(DeletionPlan plan)
    {
        try
        {
            foreach (var batch in BatchesOf(plan.Deletes))
            {
                invocation.Console.Progress($"{CountOf(Outcome.Deleted)} of {plan.Deletes.Count} deleted");
                await DeleteAsync(batch);
            }
        }
        finally
        {
            Report(plan);
        }
    }

    private IEnumerable<List<PlannedDelete>> BatchesOf(List<PlannedDelete> deletes)
    {
        var overhead = BytesOfOperation + Encoding.UTF8.GetByteCount(client.Root);
        var (batch, bytes) = (new List<PlannedDelete>(), 0);
        foreach (var planned in deletes)
        {
            var size = overhead + Encoding.UTF8.GetByteCount(planned.Path);
            if (batch.Count == MaxBatch || (batch.Count > 0 && bytes + size > WriteBatches.MaxAtomicBytes))
            {
                yield return batch;
                (batch, bytes) = ([], 0);
            }

            batch.Add(planned);
            bytes += size;
        }

        if (batch.Count > 0)
            yield return batch;
    }

    private async Task DeleteAsync(List<PlannedDelete> batch)
    {
        var unchanged = await CheckAsync(batch);
        _before ??= client.Session?.KnownZxid;
        if (unchanged.Count == 0 || await TryCommitAsync(unchanged))
            return;

        // One znode fails a whole transaction, so a busy writer could fail each further attempt. Single deletes always
        // advance. The server executes them in the order of the calls, so children still go first.
        unchanged = await CheckAsync(unchanged.ConvertAll(znode => znode.Planned));
        await Task.WhenAll(unchanged.Select(znode => DeleteAloneAsync(znode.Planned.Path, znode.Version)));
    }

    /// <summary>Returns the znodes that can still be deleted, with their versions, and counts the others.</summary>
    private async Task<List<(PlannedDelete Planned, int Version)>> CheckAsync(List<PlannedDelete> batch)
    {
        // A follower's stats may be outdated.
        await client.SyncAsync("/", invocation.Stop);
        var reads = batch.ConvertAll(planned => client.ExistsAsync(planned.Path, invocation.Stop).AsTask());
        var unchanged = new List<(PlannedDelete, int)>(batch.Count);

        // For each parent, the number of its children that this batch deletes.
        var leaving = new Dictionary<string, int>();
        foreach (var (planned, read) in batch.Zip(reads))
        {
            Stat? stat;
            try
            {
                stat = await read;
            }
            catch (NoAuthException e) when (e.Error == ErrorCode.NoAuth)
            {
                Count(Outcome.Refused, planned.Path);
                continue;
            }

            if (ReasonToSkip(planned, stat, leaving.GetValueOrDefault(planned.Path)) is { } reason)
            {
                Count(reason, planned.Path);
                continue;
            }

            unchanged.Add((planned, stat!.Value.Version));
            CollectionsMarshal.GetValueRefOrAddDefault(leaving, ZnodePath.ParentOf(planned.Path), out _)++;
        }

        invocation.Stop.ThrowIfCancellationRequested();
        return unchanged;
    }

    private static Outcome? ReasonToSkip(PlannedDelete planned, Stat? stat, int leavingChildren) => stat switch
    {
        null => Outcome.Vanished,
        { } now when now.NumChildren > leavingChildren => Outcome.NotEmpty,
        { } now when PlannedDelete.Of(planned.Path, now) != planned => Outcome.Changed,
        _ => null,
    };

    // Ctrl+C cancels no delete that was sent, because only its reply says what was done.
    private async Task<bool> TryCommitAsync(List<(PlannedDelete Planned, int Version)> znodes)
    {
        var transaction = new Transaction();
        foreach (var (planned, version) in znodes)
            transaction.Delete(planned.Path, version);
        try
        {
            await client.CommitAsync(transaction, CancellationToken.None);
            znodes.ForEach(znode => Count(Outcome.Deleted, znode.Planned.Path));
            return true;
        }
        catch (TransactionFailedException)
        {
            return false;
        }
        catch (ZooKeeperException e) when (e.Outcome == RequestOutcome.Unknown)
        {
            znodes.ForEach(znode => Count(Outcome.Unknown, znode.Planned.Path));
            throw;
        }
    }

    private async Task DeleteAloneAsync(string path, int version)
    {
        try
        {
            await client.DeleteAsync(path, version, CancellationToken.None);
            Count(Outcome.Deleted, path);
        }
        catch (ZooKeeperException e) when (OutcomeOf(e) is { } outcome)
        {
            Count(outcome, path);
            if (outcome == Outcome.Unknown)
                throw;
        }
    }

    private static Outcome? OutcomeOf(ZooKeeperException e) => e.Error switch
    {
        ErrorCode.BadVersion => Outcome.Changed,
        ErrorCode.NoNode => Outcome.Vanished,
        ErrorCode.NotEmpty => Outcome.NotEmpty,
        ErrorCode.NoAuth => Outcome.Refused,
        _ => e.Outcome == RequestOutcome.Unknown ? Outcome.Unknown : null,
    };

    // Single deletes may complete on several threads.
    private void Count(Outcome outcome, string path)
    {
        Interlocked.Increment(ref _counts[(int)outcome]);
        if (outcome == Outcome.Refused)
            _firstRefused ??= path;
    }

    private int CountOf(Outcome outcome) => _counts[(int)outcome];

    private void Report(DeletionPlan plan)
    {
        var (deleted, refused) = (CountOf(Outcome.Deleted), CountOf(Outcome.Refused));
        var (changed, vanished) = (CountOf(Outcome.Changed), CountOf(Outcome.Vanished));
        var (notEmpty, unknown) = (CountOf(Outcome.NotEmpty), CountOf(Outcome.Unknown));
        var skipped = changed + vanished + notEmpty == 0
            ? ""
            : $" Skipped {changed} changed, {vanished} vanished, and {notEmpty} not empty.";
        invocation.Show(() => $"Deleted {Plural.Of(deleted, "znode")}.{skipped}", () => new JsonObject
        {
            ["planned"] = plan.Deletes.Count,
            ["spared"] = plan.Spared,
            ["deleted"] = deleted,
            ["changed"] = changed,
            ["vanished"] = vanished,
            ["notEmpty"] = notEmpty,
            ["refused"] = refused,
            ["unknown"] = unknown,
        });
        if (refused > 0)
        {
            invocation.Console.Error($"Insufficient permission : {_firstRefused}\n"
                + $"You may not delete {Plural.Of(refused, "znode")}. {LoginAdvice.AfterRefusal(invocation)}");
            invocation.ExitCode = ExitCode.Refused;
        }

        if (unknown > 0)
        {
            invocation.Console.Error($"A reply was lost, so {Plural.Of(unknown, "further znode")} may have been "
                + "deleted. Run the command again to finish.");
        }

        if (deleted > 0)
        {
            invocation.Console.Note("To undo this, run the following on a server, with its zoo.cfg and your options "
                + "for login and TLS. It also restores what other clients have deleted in this subtree since.\n"
                + $"  quoll restore /etc/quoll/zoo.cfg --at 0x{_before:x} "
                + $"--subtree {ShellQuote.Quote(Paths.Join(client.Root, plan.Root))} "
                + $"--server {ShellQuote.Quote(client.Options.ConnectionString.Split('/')[0])}");
        }
    }
}
