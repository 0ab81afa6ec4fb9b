using Quoll.Core.Quorum;
using Quoll.Protocol;

namespace Quoll.Core.Zab;

/// <summary>A leader's learners; decides which of them are a quorum together with the leader.</summary>
internal sealed class LearnerSet(long self, Membership members)
{
    private readonly List<LearnerHandler> _learners = [];

    /// <summary>A list, because enumerating one allocates nothing.</summary>
    public List<LearnerHandler> All => _learners;

    public LearnerHandler? Find(Link link)
    {
        foreach (var learner in _learners)
        {
            if (learner.Link == link || learner.LeaseChannel?.Link == link)
                return learner;
        }

        return null;
    }

    /// <summary>Finds another connection of the same server.</summary>
    public LearnerHandler? FindOther(LearnerHandler than, long server) =>
        _learners.Find(other => other != than && other.Server == server && other.State != HandlerState.Unknown);

    public List<LearnerHandler> Where(HandlerState state) => _learners.FindAll(learner => learner.State == state);

    public void Add(LearnerHandler learner) => _learners.Add(learner);

    public void Remove(LearnerHandler learner) => _learners.Remove(learner);

    /// <summary>True if this server and the learners that meet the condition are a quorum.</summary>
    public bool HasQuorum(Func<LearnerHandler, bool> counts) => HasQuorum(counts, withSelf: true);

    /// <summary>True if the learners that meet the condition are a quorum without this server.</summary>
    public bool HasQuorumOfOthers(Func<LearnerHandler, bool> counts) => HasQuorum(counts, withSelf: false);

    // A server that becomes a voter by a list that is not committed yet still connects as an observer. Without it, the epoch in which that
    // list is committed might never begin.
    private bool HasQuorum(Func<LearnerHandler, bool> counts, bool withSelf)
    {
        Span<long> servers = stackalloc long[_learners.Count + 1];
        var count = 0;
        if (withSelf)
            servers[count++] = self;
        foreach (var learner in _learners)
        {
            if (counts(learner))
                servers[count++] = learner.Server;
        }

        return members.IsQuorum(servers[..count]);
    }

    /// <summary>The voter of a new list that has most of the history on disk; this server if it is the only one.</summary>
    public long MostUpToDate(EnsembleConfig next) => _learners
        .Where(learner => learner is { State: HandlerState.Active, IsObserver: false } && next.Voters.Contains(learner.Server)
            && next.Verifier.WeightOf(learner.Server) != 0)
        .MaxBy(learner => (learner.Acked.Value, learner.DiskHasFreeSpace, learner.Server))?.Server ?? self;

    /// <summary>True if this server and its voters that are in sync are a quorum of another list.</summary>
    public bool HasQuorumOf(EnsembleConfig next) =>
        next.Verifier.IsQuorum([self, .. _learners.Where(StaysFollower).Select(learner => learner.Server)]);

    // A follower that the last change has made an observer may not have left yet.
    private bool StaysFollower(LearnerHandler learner) => learner is { IsLive: true, IsObserver: false }
        && members.Current.Members.GetValueOrDefault(learner.Server) is not { IsObserver: true };

    /// <summary>The last transaction that a quorum has on disk: the newest such that the voters that have it are a quorum.</summary>
    public Zxid HeldByQuorum(Zxid own)
    {
        Span<long> servers = stackalloc long[_learners.Count + 1];
        Span<long> has = stackalloc long[_learners.Count + 1];
        var count = 1;
        (servers[0], has[0]) = (self, -own.Value);
        foreach (var learner in _learners)
        {
            if (learner is { State: HandlerState.Active, IsObserver: false })
                (servers[count], has[count++]) = (learner.Server, -learner.Acked.Value);
        }

        MemoryExtensions.Sort(has[..count], servers[..count]);
        for (var i = 0; i < count; i++)
        {
            if (members.IsQuorum(servers[..(i + 1)]))
                return new Zxid(-has[i]);
        }

        return default;
    }
}
