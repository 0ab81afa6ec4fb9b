using Quoll.Core.Election;
using Quoll.Protocol;
using Quoll.Tests.Core.Zab;

namespace Quoll.Tests.Core.Election;

/// <summary>An uncommitted <c>reconfig</c> adds server 4. Apache's servers ignore votes for it unless they have that change.</summary>
public sealed class NewMemberTests
{
    // A quorum of the next list may have confirmed its last change, if the reconfig was committed without its knowledge.
    [Fact]
    public void A_new_member_that_is_not_voted_for_supports_only_servers_with_all_that_it_has()
    {
        var four = Looking(4);
        Pass(four, 3_000);
        Assert.Equal(new Zxid(-1), four.Election.Vote.Zxid);

        four.Hear(1, new Vote(1, Z.Of(2, 4), 2), four.Election.Round);
        Assert.Equal(4, four.Election.Vote.Leader);
        four.Hear(2, new Vote(2, Voter.Has, 2), four.Election.Round);
        Assert.Equal(2, four.Election.Vote.Leader);
    }

    // Server 2 elects a server that has changed its vote since, waits for it in vain, and begins the next round.
    [Fact]
    public void New_rounds_do_not_keep_a_new_member_from_withdrawing()
    {
        var four = Looking(4);
        Pass(four, 2_000);
        four.Hear(2, new Vote(2, Z.Of(1, 1), 1), round: 2);

        Pass(four, 1_400);

        Assert.Equal(new Zxid(-1), four.Election.Vote.Zxid);
    }

    // It may be the only server that can lead: no quorum of the next list lacks it, and it has more history than all others.
    [Fact]
    public void A_new_member_that_has_withdrawn_votes_for_itself_again_if_no_other_server_is_elected()
    {
        var four = Looking(4);

        Pass(four, 6_000);

        Assert.Equal(new Vote(4, Voter.Has, 2), four.Election.Vote);
    }

    private static Voter Looking(long id)
    {
        var voter = new Voter(id, SteppedServer.Config(3), next: SteppedServer.Config(4).WithVersion(1));
        voter.Look();
        return voter;
    }

    private static void Pass(Voter voter, int milliseconds)
    {
        for (; milliseconds > 0; milliseconds -= 100)
            voter.Pass(100);
    }
}
