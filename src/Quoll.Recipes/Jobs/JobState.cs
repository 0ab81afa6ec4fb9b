using Quoll.Client;
using Quoll.Protocol.Records;
using Quoll.Recipes.Requests;

namespace Quoll.Jobs;

/// <summary>A job's znodes at one moment, for <c>quoll cron</c>, the health check and the console.</summary>
internal sealed record JobState(DateTimeOffset Now)
{
    /// <summary>The child of a job's znode that is its election.</summary>
    public const string LeaderName = "leader";

    /// <summary>The child of a job's znode that holds its <see cref="JobRecord"/>.</summary>
    public const string RecordName = "record";

    /// <summary>
    /// Ends the name of the ephemeral znode that an instance keeps in the election while it steps aside. Such a name
    /// has no sequence number, so it is no candidate for any version. A stored format.
    /// </summary>
    public const string AsideSuffix = "-aside";

    /// <summary>The number of instances, also of those that step aside; null if an ACL hides them.</summary>
    public int? Copies { get; private init; }

    /// <summary>The record as it is stored; null if it cannot be read.</summary>
    public JobRecord? Stored { get; private init; }

    /// <summary>The same, but a run whose instance is gone is interrupted, as the next leader will store.</summary>
    public JobRecord? Record { get; private init; }

    /// <summary>Why the record or the instances cannot be read.</summary>
    public Exception? Error { get; init; }

    /// <summary>The stat of the record's znode.</summary>
    public Stat Stat { get; private init; }

    /// <summary>
    /// A sentence, if the run in progress holds up the next one. It is no alert, because sound runs may overlap a time.
    /// </summary>
    public string? Delay =>
        Record is { IsPaused: false, Last: { Outcome: JobOutcome.Running, Started: { } started } } && Record.Next < Now
            ? $"A run has been in progress for {(long)(Now - started).TotalSeconds} s, so the next one waits. "
                + "Of the times that pass meanwhile, only the latest gets a run."
            : null;

    public static async Task<JobState> ReadAsync(IZnodeReads reads, string path)
    {
        var job = path.TrimEnd('/');
        var state = await ReadRecordAsync(reads, $"{job}/{RecordName}").ConfigureAwait(false);
        try
        {
            var names = await reads.ListAsync($"{job}/{LeaderName}").ConfigureAwait(false);
            state = state with { Copies = names.Length };
            var isVacant = Array.TrueForAll(names, name => name.EndsWith(AsideSuffix, StringComparison.Ordinal));
            if (!isVacant || state.Stored is not { Last: { Outcome: JobOutcome.Running } run } record)
                return state;

            // The instance may have stored the outcome, and left, between the two reads.
            var stat = await reads.StatAsync($"{job}/{RecordName}").ConfigureAwait(false);
            return stat?.Mzxid == state.Stat.Mzxid
                ? state with { Record = record with { Last = run.End(JobResult.LockLost, state.Now) } }
                : state;
        }
        catch (NoAuthException e)
        {
            return state with { Error = state.Error ?? e };
        }
    }

    private static async Task<JobState> ReadRecordAsync(IZnodeReads reads, string path)
    {
        var state = new JobState(reads.Now);
        try
        {
            if (await reads.GetAsync(path).ConfigureAwait(false) is not { } znode)
                return state with { Error = new NoNodeException(path, $"There is no {path}.") };
            var record = JobRecord.Read(znode.Data);
            return state with { Stored = record, Record = record, Stat = znode.Stat };
        }
        catch (Exception e) when (e is InvalidDataException or NoAuthException)
        {
            return state with { Error = e };
        }
    }
}
