using Quoll.Protocol;

namespace Quoll.Tests.Core.Zab;

/// <summary>A member reports the faults that matter only at the next election.</summary>
public sealed class HealthReportTests
{
    [Fact]
    public void A_full_data_directory_is_reported_and_writes_go_on()
    {
        using var ensemble = KeepingEnsemble.Serves();
        for (var server = 1; server <= 3; server++)
            ensemble[server].Do(peer => peer.OnRoomForFiles(false));
        ensemble.Run(15_000);
        var client = ensemble.Client(1);
        client.Send(Ask.Create("/written"));
        ensemble.Run(100);

        Assert.True(ensemble[1].Peer.Introspection.IsDiskFull);
        Assert.Equal(ErrorCode.Ok, Assert.Single(client.Replies).Error);

        ensemble[1].Do(peer => peer.OnRoomForFiles(true));
        Assert.False(ensemble[1].Peer.Introspection.IsDiskFull);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void The_leader_reports_a_broken_link_until_the_followers_reconnect(long reporter, long other)
    {
        using var ensemble = KeepingEnsemble.Serves();
        ensemble[reporter].Do(peer => peer.OnReachable(other, false));
        ensemble.Run(100);

        Assert.Equal((1L, 2L), Assert.Single(ensemble[3].Peer.Introspection.BrokenLinks));

        ensemble[reporter].Do(peer => peer.OnReachable(other, true));
        ensemble.Run(100);
        Assert.Empty(ensemble[3].Peer.Introspection.BrokenLinks);
    }
}
