using Quoll.Core;
using Quoll.Core.Election;
using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Tests.Core.Zab;

namespace Quoll.Tests.Core.Election;

/// <summary>The election of one server, and the notifications that it sends.</summary>
internal sealed class Voter(long id, EnsembleConfig config, EnsembleConfig? next = null)
{
    /// <summary>The last zxid of the server, unless a test names another one.</summary>
    public static readonly Zxid Has = Z.Of(2, 5);

    private readonly PeerLane _lane = new();
    private long _now = 1_000;
    private FastLeaderElection? _election;

    public FastLeaderElection Election => _election ??= Begin();

    public List<(long To, Notification What)> Told { get; } = [];

    public void Look(Zxid? last = null) => Look(new VotingRight.Candidate(new Vote(id, last ?? Has, 2)));

    public void Look(VotingRight right)
    {
        Election.Look(right, isNewcomer: false, new Instant(_now));
        Take();
    }

    public void Hear(long from, Vote vote, long round = 1, ServerState state = ServerState.Looking)
    {
        Election.OnNotification(from, new Notification(state, vote, round, 2));
        Take();
    }

    public void Pass(int milliseconds)
    {
        _now += milliseconds;
        Election.Advance(new Instant(_now));
        Take();
    }

    public List<(long To, Notification What)> Take()
    {
        foreach (var effect in _lane.Effects)
        {
            Assert.True(Notification.TryRead(_lane.Bytes.Written.Slice(effect.Offset, effect.Length), out var what));
            Told.Add((effect.Server, what));
        }

        _lane.Clear();
        return Told;
    }

    private FastLeaderElection Begin()
    {
        _lane.SetMembers(config, [], System.Text.Encoding.UTF8.GetBytes(config.ToString()));
        var members = new Membership(id, config, new Outbox());
        if (next is not null)
        {
            members.Begin(config, next: null, displaced: null, last: default, mayChange: true);
            members.Propose(next);
        }

        return new FastLeaderElection(id, members, _lane);
    }
}
