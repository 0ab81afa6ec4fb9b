using Quoll.Core.Election;
using Quoll.Protocol;
using static Quoll.Tests.Core.Zab.KeepingEnsemble;

namespace Quoll.Tests.Core.Zab;

/// <summary>A server whose log still has space cannot save a new epoch. Server 3 leads at first.</summary>
public sealed class FullDataDiskTests : IDisposable
{
    private readonly SteppedEnsemble _ensemble = Serves();

    [Fact]
    public void Writes_go_on_while_the_logs_have_space()
    {
        ReportFull(1, 2, 3);

        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(_ensemble.Client(2), Ask.Create("/a")));
    }

    [Fact]
    public void A_leader_refuses_a_full_successor_until_it_has_space()
    {
        ReportFull(2);
        _ensemble[3].Do(peer => Assert.Equal("the disk of server 2 is full", peer.HandOver(2)));

        _ensemble[2].Do(peer => peer.OnRoomForFiles(true));
        _ensemble.Run(100);
        HandOver(_ensemble, 3, 2);
    }

    [Fact]
    public void A_leader_that_can_stay_hands_over_only_if_a_quorum_can_save_the_new_epoch()
    {
        ReportFull(2, 3);
        _ensemble[3].Do(peer => Assert.Contains("disk space", peer.HandOver(1), StringComparison.Ordinal));

        _ensemble[2].Do(peer => peer.OnRoomForFiles(true));
        _ensemble.Run(100);
        HandOver(_ensemble, 3, 1);
    }

    [Fact]
    public void A_leader_that_stops_names_the_follower_with_space()
    {
        ReportFull(2);

        _ensemble[3].Do(peer => peer.BeginStop());
        _ensemble.Run(100);

        Assert.NotNull(_ensemble[1].Peer.LeadsInEpoch);
    }

    [Fact]
    public void An_elected_server_makes_way_after_its_second_attempt_to_save_the_epoch_and_follows_later()
    {
        ElectFullServer();

        _ensemble[3].StepDisk();
        _ensemble.Run(2_000);

        Assert.Equal(2, _ensemble.Serving(1, 2).Count());
        Assert.True(_ensemble[3].Connect().Closed);
        FreeSpace();
        Assert.Equal(ServerState.Following, _ensemble[3].Peer.State);
    }

    [Fact]
    public void An_elected_server_leads_if_its_second_attempt_succeeds_although_all_logs_are_full()
    {
        ElectFullServer();
        Array.ForEach<long>([1, 2, 3], server => _ensemble[server].Do(peer => peer.OnDiskRoom(false)));
        _ensemble.Run(1_000);

        FreeSpace();

        Assert.Equal(ServerState.Leading, _ensemble[3].Peer.State);
    }

    public void Dispose() => _ensemble.Dispose();

    private void ReportFull(params long[] servers)
    {
        Array.ForEach(servers, server => _ensemble[server].Do(peer => peer.OnRoomForFiles(false)));
        _ensemble.Run(100);
    }

    // Servers that have just started wait for an elected leader until initLimit.
    private void ElectFullServer()
    {
        _ensemble.Crash(1, 2, 3, 4);
        _ensemble.Start(1, 2, 3);
        _ensemble.HangDisk(3);
        _ensemble.Run(1_000);
        _ensemble[3].FillDisk();
        _ensemble[3].StepDisk();
        Assert.Equal(ServerState.Leading, _ensemble[3].Peer.State);
    }

    private void FreeSpace()
    {
        (_ensemble[3].Disk.Capacity, _ensemble[3].DiskWaits) = (long.MaxValue, false);
        _ensemble.Run(2_000);
        Assert.Equal(3, _ensemble.Serving(1, 2, 3).Count());
    }
}
