using Quoll.Core.Zab;

namespace Quoll.Tests.Core.Zab;

/// <summary>The server measures writes, elections and synchronizations. The test decides how long each message takes.</summary>
public sealed class ProtocolStatsTests : IDisposable
{
    private readonly SteppedEnsemble _ensemble = new(SteppedServer.Config(3));

    public ProtocolStatsTests()
    {
        _ensemble.Elect(3);
        _ensemble.Run();
    }

    public void Dispose() => _ensemble.Dispose();

    [Fact]
    public void The_way_of_a_write_is_timed_on_the_leader_and_on_its_followers()
    {
        var client = _ensemble.Client(3);
        Assert.InRange(Of(3).UntilAcknowledged.Max, 0, 200);

        client.Send(Ask.Create("/a"));
        foreach (var server in (int[])[1, 2, 3])
            _ensemble[server].Pass(700);
        _ensemble.Run();

        Assert.Equal((2, 2), (Of(3).Proposals, Of(3).Commits));   // the session and the znode
        Assert.Equal(700, Of(3).UntilAcknowledged.Max);
        Assert.Equal(700, Of(3).UntilApplied.Max);
        Assert.Equal([1, 2], Of(3).Acknowledgements.Keys);
        Assert.All(Of(3).Acknowledgements.Values, times => Assert.Equal(700, times.Max));
        Assert.Equal((700, 700, 700), (Of(1).UntilProposed.Max, Of(1).UntilCommitted.Max, Of(1).UntilApplied.Max));
        Assert.Equal((0, 0), (Of(1).Proposals, Of(1).Commits));
    }

    [Fact]
    public void The_time_without_a_leader_is_measured_on_each_server()
    {
        _ensemble.Crash(2, 3);
        _ensemble.Run(10_000);
        _ensemble.Start(2);
        _ensemble.Run();

        Assert.Equal((2, 1), (Of(1).Elections.Count, Of(2).Elections.Count));   // server 2 has restarted
        Assert.Equal((2, 1), (Of(1).Unavailable.Count, Of(2).Unavailable.Count));
        Assert.InRange(Of(1).Unavailable.Max, 10_000, 15_000);
        Assert.InRange(Of(1).Elections.Max, 10_000, 15_000);
        Assert.Equal((0, 1), (Of(1).UnavailableAsLeader.Count, Of(2).UnavailableAsLeader.Count));
        Assert.Equal((2, 0), (Of(1).FollowerSyncs.Count, Of(2).FollowerSyncs.Count));
    }

    [Fact]
    public void A_learner_that_returns_is_counted_and_its_old_transactions_are_not_timed()
    {
        Assert.Equal((2, 0), (Of(3).Diffs, Of(3).Snapshots));
        _ensemble.Crash(1);
        _ensemble.Ask(_ensemble.Client(3), Ask.Create("/a"));
        _ensemble.Run(60_000);

        _ensemble.Start(1);
        _ensemble.Run();

        Assert.Equal((3, 0), (Of(3).Diffs, Of(3).Snapshots));
        Assert.True(_ensemble[1].Peer.Serves);
        Assert.Equal((0, 0, 0), (Of(1).UntilProposed.Max, Of(1).UntilCommitted.Max, Of(1).UntilApplied.Max));
    }

    [Fact]
    public void A_reset_begins_all_numbers_again()
    {
        _ensemble.Client(3);

        _ensemble[3].Peer.Introspection.ResetStats();

        Assert.Equal((0, 0, 0), (Of(3).Proposals, Of(3).Diffs, Of(3).Elections.Count));
        Assert.All(Of(3).Acknowledgements.Values, times => Assert.Equal(0, times.Count));
    }

    private ProtocolStats Of(long server) => _ensemble[server].Peer.Introspection.Protocol;
}
