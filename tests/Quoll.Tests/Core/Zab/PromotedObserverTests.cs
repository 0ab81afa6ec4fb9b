using Quoll.Core.Election;
using Quoll.Protocol;
using static Quoll.Tests.Core.Zab.ServerLines;

namespace Quoll.Tests.Core.Zab;

/// <summary>A <c>reconfig</c> gives an observer a vote. Until that is committed, the observer acknowledges nothing.</summary>
public sealed class PromotedObserverTests : IDisposable
{
    private readonly SteppedEnsemble _ensemble = new(
        SteppedServer.Config(3, observers: 1), options => options with { ReconfigEnabled = true, SkipAcl = true });

    private readonly TestClient _client;

    public PromotedObserverTests()
    {
        _ensemble.Run();
        _client = _ensemble.Client(3);
    }

    [Fact]
    public void The_ensemble_commits_again_if_a_follower_fails_before_it_acknowledges_the_change()
    {
        _client.Send(Ask.Reconfig(joining: Line(4)));
        _ensemble.Crash(2);

        _ensemble.Run(30_000);

        Assert.NotEqual(ServerState.Observing, _ensemble[4].Peer.State);
        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(_ensemble.Client(1), Ask.Create("/a")));
    }

    [Fact]
    public void A_change_is_refused_if_it_needs_a_follower_that_the_change_before_has_made_an_observer()
    {
        _ensemble.Mute(3, 1);
        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(_client, Ask.Reconfig(joining: Line(1, "observer"))));

        Assert.Equal(ErrorCode.NewConfigNoQuorum, _ensemble.Ask(_client, Ask.Reconfig(members: $"{Line(1)},{Line(3)}")));
    }

    public void Dispose() => _ensemble.Dispose();
}
