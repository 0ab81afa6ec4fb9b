using Quoll.Client;
using Quoll.Client.Session;
using Quoll.Recipes.LockLine;

namespace Quoll.Recipes.Elections;

/// <summary>The candidates of an election, as one of them has listed them.</summary>
/// <param name="Count">Their number.</param>
/// <param name="Own">The position of this candidate: 0 for the leader, and -1 if it is not among them.</param>
/// <param name="OwnName">The name of its znode, if it has one.</param>
internal readonly record struct Lineup(int Count, int Own, string? OwnName = null);

/// <summary>Lets a thread outside the pool see a candidate's place, and end it, while the pool is blocked.</summary>
internal sealed class Candidacy(ZooKeeperClient client, string path, NameStyle style)
{
    private volatile Place? _place;
    private volatile Term? _term;

    public void OnJoining(Place place) => _place = place;

    public void OnTerm(LockHandle leadership, SessionHold work) => _term = new(leadership, work);

    public void OnEndOfTerm() => _term = null;

    /// <summary>Blocks; returns null if no server answers in time.</summary>
    public Lineup? Look(TimeSpan wait)
    {
        if (client.State.State != ConnectionState.Connected || client.ListWithoutPool(path, wait) is not { } names)
            return null;

        // The path may also have the program's own numbered znodes, and a lock that the leader holds.
        var kind = style is NameStyle.Kazoo or NameStyle.CuratorSelector ? QueueKind.Exclusive : QueueKind.Latch;
        var (line, place) = (QueueOrder.Sorted(names).FindAll(entry => entry.Kind == kind), _place);
        var own = line.FindIndex(entry => place?.Owns(entry.Name) == true);
        return new(line.Count, own, own < 0 ? null : line[own].Name);
    }

    /// <summary>
    /// Deletes the candidate's znode. The token of <see cref="LeaderElection.RunAsync"/> must have fired, so that no
    /// further term begins. As with an expired lease, a leader's tokens fire one margin before another can lead.
    /// </summary>
    public void Abandon(string name) => OwnThread.Start("Quoll resignation", () =>
    {
        if (_term is var (leadership, work))
        {
            work.LoseWithoutPool();
            leadership.LoseWithoutPool();
            Thread.Sleep(leadership.Session.Margin);
        }

        // If this fails, the next look still shows the znode. The place also deletes it, once the work has ended.
        client.WriteWithoutPool($"{path}/{name}", data: null);
    });

    private sealed record Term(LockHandle Leadership, SessionHold Work);
}
