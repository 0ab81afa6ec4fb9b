using System.Globalization;
using System.Text;
using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol.Records;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.Partitioning;

/// <summary>
/// Writes the assignment, and notes whether it is settled: only leaving members may have a partition that it gives to
/// another. A member that takes partitions then need not read all the others.
/// </summary>
/// <remarks>
/// The note is the assignment's version, as the data of <c>members</c>. It counts only if the same transaction wrote
/// the assignment. So an assignment that an older release, a person or a restore has written is not settled.
/// </remarks>
internal sealed class Assigner(ZooKeeperClient client, PartitionPaths paths)
{
    private (long Zxid, bool IsSettled) _known;

    public async ValueTask<bool> IsSettledAsync(Stat assignment, CancellationToken cancellation)
    {
        if (_known.Zxid != assignment.Mzxid)
        {
            var note = await client.RetryInSession(cancellation).GetAsync(paths.Members).ConfigureAwait(false);
            var isForThis = note.Stat.Mzxid == assignment.Mzxid;
            _known = (assignment.Mzxid, isForThis && note.Data.AsSpan().SequenceEqual(NoteFor(assignment.Version)));
        }

        return _known.IsSettled;
    }

    /// <summary>Tries once. The caller reads the assignment again, whatever the outcome.</summary>
    /// <param name="next">The new assignment, for members that were listed after the old one was read.</param>
    /// <param name="old">The assignment to replace; null if it is missing, damaged or void.</param>
    /// <param name="stored">The stat of its znode; null if there is none.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public async ValueTask WriteAsync(Assignment next, Assignment? old, Stat? stored, CancellationToken cancellation)
    {
        try
        {
            var data = next.Write();
            if (stored is not { } stat)
                await client.TryCreateAsync(paths.Assignment, data, default, cancellation).ConfigureAwait(false);
            else if (old is not null && await WillBeSettledAsync(next, old, stat, cancellation).ConfigureAwait(false))
                await SetWithNoteAsync(data, stat.Version, cancellation).ConfigureAwait(false);
            else
                await client.SetAsync(paths.Assignment, data, stat.Version, cancellation).ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (e.IsConflict() || e.IsUnanswered())
        {
            // Another member was faster, or the reply was lost.
        }
    }

    private static byte[] NoteFor(int version) =>
        Encoding.UTF8.GetBytes(version.ToString(CultureInfo.InvariantCulture));

    private async ValueTask SetWithNoteAsync(byte[] assignment, int version, CancellationToken cancellation)
    {
        try
        {
            var both = new Transaction().Set(paths.Assignment, assignment, version)
                .Set(paths.Members, NoteFor(unchecked(version + 1)));
            await client.CommitAsync(both, cancellation).ConfigureAwait(false);
        }
        catch (TransactionFailedException e) when (e.FailedIndex == 1)
        {
            // An ACL or a quota refuses the note, which only saves requests.
            await client.SetAsync(paths.Assignment, assignment, version, cancellation).ConfigureAwait(false);
        }
    }

    // Until the old assignment is replaced, a member can have only what it lists now and what that one gives it.
    // Afterwards, it can take only its own partitions.
    private async ValueTask<bool> WillBeSettledAsync(
        Assignment next, Assignment old, Stat stored, CancellationToken cancellation)
    {
        string[] staying = [.. next.Members.Except(next.Leaving)];
        if (!staying.All(member => MayKeep(member, old.Of(member))))
            return false;
        if (await IsSettledAsync(stored, cancellation).ConfigureAwait(false))
            return true;
        var isSettled = true;

        // The members list each partition about once, so their znodes are small together.
        var retry = client.RetryInSession(cancellation);
        await foreach (var (member, read) in retry.RequestShortAsync(staying, ReadAsync).ConfigureAwait(false))
            isSettled &= read is not { } znode || MayKeep(member, paths.ClaimsIn(znode));
        return isSettled;

        bool MayKeep(string member, IEnumerable<int> partitions) => !partitions.Except(next.Of(member)).Any();

        Task<Znode?> ReadAsync(string member) => retry.TryGetAsync(paths.Member(member)).AsTask();
    }
}
