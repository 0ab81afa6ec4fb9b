using Quoll.Core.Election;
using Quoll.Protocol;
using static Quoll.Tests.Core.Zab.ServerLines;

namespace Quoll.Tests.Core.Zab;

/// <summary>Servers 4 to 6 follow servers 1 to 3 without being in their list, until a <c>reconfig</c> adds them.</summary>
public sealed class JoinedServerTests : IDisposable
{
    private readonly SteppedEnsemble _ensemble = new(
        SteppedServer.Config(6),
        options => options with
        {
            Ensemble = SteppedServer.Config(3),
            OwnLine = options.Ensemble!.Members[options.ServerId],
            ReconfigEnabled = true,
            SkipAcl = true,
            FollowersServeObservers = true,
        });

    private readonly TestClient _client;

    public JoinedServerTests()
    {
        _ensemble.Elect(3);
        _ensemble.Run();
        _client = _ensemble.Client(3);
    }

    [Fact]
    public void A_server_that_missed_the_commit_follows_a_leader_whose_list_has_only_new_hosts()
    {
        _client.Send(Ask.Reconfig(members: $"{Line(4)},{Line(5)}"));
        _ensemble.DeliverProposals(from: 3, to: [4]);
        _ensemble.Mute(3, 4);
        _ensemble.Run(100);
        Assert.Equal(ErrorCode.Ok, _client.Replies[^1].Error);

        _ensemble.Crash(1, 2, 3, 4);
        _ensemble.Start(4);
        _ensemble.Run(30_000);

        _ensemble.AssertSame();
    }

    [Fact]
    public void A_server_that_missed_the_whole_change_takes_a_list_that_has_only_its_own_host()
    {
        _ensemble.Crash(4);
        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(_client, Ask.Reconfig(members: $"{Line(4)},{Line(5)},{Line(6)}")));
        _ensemble.Run();
        _ensemble.Crash(1, 2, 3, 6);

        _ensemble.Start(4);
        _ensemble.Run(70_000);

        Assert.Equal(2, _ensemble.Serving(4, 5).Count());
    }

    [Fact]
    public void A_server_that_gets_a_vote_while_it_follows_serves_observers()
    {
        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(_client, Ask.Reconfig(members: $"{Line(1, "observer")},{Line(3)},{Line(4)}")));
        _ensemble.Run(20_000);

        var observer = _ensemble[1].Peer;
        Assert.Equal((ServerState.Observing, true, 4L), (observer.State, observer.Serves, observer.Introspection.Follows));
    }

    // Only server 4 can lead: the next list needs it, and it has a change that the others lack. Server 2 lacks the reconfig too.
    [Fact]
    public void A_voter_without_an_uncommitted_change_elects_a_new_server_that_has_the_longest_history()
    {
        _ensemble[3].DiskWaits = true;
        _client.Send(Ask.Reconfig(members: $"{Line(2)},{Line(4)}"));
        _ensemble.DeliverProposals(from: 3, to: [1]);
        _client.Send(Ask.Create("/a"));
        _ensemble.DeliverProposals(from: 3, to: [4]);
        _ensemble.Crash(3);

        _ensemble.Run(1_000);

        Assert.Equal((ServerState.Leading, true), (_ensemble[4].Peer.State, _ensemble[4].Peer.Serves));
        Assert.Equal(ErrorCode.NodeExists, _ensemble.Ask(_ensemble.Client(2), Ask.Create("/a")));
    }

    public void Dispose() => _ensemble.Dispose();
}
