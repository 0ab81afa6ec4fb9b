using Quoll.Core;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Zab;

/// <summary>All servers fail with the holder of a lock. Server 1 runs alone, and then among the others again.</summary>
public sealed class LoneRunTests : IDisposable
{
    private const int UntilExpired = 9_000;

    private readonly SteppedEnsemble _ensemble = new(SteppedServer.Config(3)) { MayDiverge = true };
    private readonly TestClient _waiter;

    public LoneRunTests()
    {
        _ensemble.Run(1_000);
        var holder = _ensemble[2].Client(timeout: 4_000);
        _waiter = Survivor.Client(timeout: 20_000);
        _ensemble.Run(100);
        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(holder, Ask.Create("/lock", mode: CreateMode.Ephemeral)));
        _ensemble.Crash(1, 2, 3);
    }

    private SteppedServer Survivor => _ensemble[1];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_lock_does_not_return_after_a_crash_directly_behind_the_event_of_its_deletion(bool isStandalone)
    {
        StartAlone(isStandalone);
        var waiter = Resume();
        waiter.Do(Ask.Exists("/lock", watch: true));
        Survivor.DiskWaits = true;
        Survivor.Pass(UntilExpired);

        while (waiter.Events.Count == 0)
            Survivor.StepDisk();

        Assert.Empty(ZnodesAmongOthers());
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public void A_later_client_is_not_read_until_the_run_is_sure_to_be_kept(bool isStandalone, bool restarts)
    {
        StartAlone(isStandalone);
        Survivor.Pass(UntilExpired);
        if (restarts)
            StartAlone(isStandalone);
        Survivor.DiskWaits = true;

        var client = Survivor.Open();
        Survivor.Collect();
        while (!Survivor.Peer.Accepts(client.Connection))
            Survivor.StepDisk();

        Assert.Empty(ZnodesAmongOthers());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_run_whose_deletions_no_client_could_see_is_undone_with_a_copy(bool isStandalone)
    {
        StartAlone(isStandalone);
        var early = Resume();
        Assert.True(early.Sees("/lock"));
        early.Drop();
        Survivor.Pass(UntilExpired);
        Assert.Empty(Survivor.ZnodesOnDisk());

        Assert.Equal(["/lock"], ZnodesAmongOthers());
        Assert.Contains(".alone/", Assert.Single(Survivor.FilesAside), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_run_stays_protected_when_a_snapshot_replaces_its_log(bool isStandalone)
    {
        StartAlone(isStandalone);
        Survivor.Pass(UntilExpired);
        Survivor.Open();
        Survivor.Collect();
        Survivor.Do(peer => peer.BeginSnapshot());

        _ensemble.Crash(1);
        _ensemble.Start(2, 3);
        _ensemble.Run(1_000);
        _ensemble.Restart(1, SteppedServer.Config(3));
        _ensemble.Run(2_000);

        Assert.Empty(Survivor.FilesAside);
        Assert.Equal(1_001, Survivor.Peer.Mark!.Value.Epoch);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_run_with_only_reads_is_undone_if_the_others_have_gone_on(bool isStandalone)
    {
        ReadAlone(isStandalone);

        ReturnToTheOthers();

        Assert.Contains("/later", _ensemble.AssertSame());
        Assert.Contains(".alone/", Assert.Single(Survivor.FilesAside), StringComparison.Ordinal);
        _ensemble.Crash(1);
        _ensemble.Start(1);
        Assert.DoesNotContain(Survivor.Notices, notice => notice.Kind == NoticeKind.WritesMissing);
    }

    [Fact]
    public void Under_Apaches_leader_an_undone_run_leaves_the_old_epoch_and_the_old_commit_mark()
    {
        var before = Survivor.Reloaded().LastZxid;
        ReadAlone(isStandalone: true);
        _ensemble.Restart(1, SteppedServer.Config(3));

        new ScriptedLeader(Survivor, 2).Elect().OfferEpoch();
        Survivor.Pass(2_000);

        var state = Survivor.Reloaded();
        Assert.Equal((before, 1, before), (state.LastZxid, state.CurrentEpoch, state.Record.Mark));
        Assert.Equal(before, Survivor.Peer.Mark);
    }

    [Fact]
    public void A_run_with_only_reads_is_kept_under_Apaches_leader_of_an_epoch_before_the_last_write()
    {
        _ensemble.Start(1, 2, 3);
        _ensemble.Run(1_000);
        _ensemble.Write(3, "/second-epoch");
        _ensemble.Crash(1, 2, 3);
        ReadAlone(isStandalone: true);
        _ensemble.Restart(1, SteppedServer.Config(3));

        new ScriptedLeader(Survivor, 1).Elect().OfferEpoch();

        Assert.NotNull(Survivor.Peer.Introspection.Conflict);
        Assert.Empty(Survivor.FilesAside);
    }

    [Fact]
    public void A_run_with_only_reads_is_kept_if_the_others_have_lost_the_writes_before_it()
    {
        ReadAlone(isStandalone: true);
        _ensemble[2].EmptyDisk();
        _ensemble[3].EmptyDisk();

        ReturnToTheOthers();

        Assert.False(Survivor.Peer.Serves);
        Assert.Empty(Survivor.FilesAside);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_run_with_a_write_before_or_after_its_mark_is_kept(bool isBefore)
    {
        StartAlone(isStandalone: true);
        var waiter = Resume();
        Survivor.DiskWaits = isBefore;
        if (isBefore)
            waiter.Send(Ask.Create("/alone"));
        Survivor.Pass(UntilExpired);
        Survivor.DiskWaits = false;
        if (!isBefore)
            waiter.Send(Ask.Create("/alone"));
        Survivor.RunDisk();

        ReturnToTheOthers();

        Assert.Equal(["/alone"], Survivor.ZnodesOnDisk());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_run_with_writes_a_server_wins_no_later_election_and_names_the_remedy(bool isStandalone)
    {
        ReadAlone(isStandalone).Do(Ask.Create("/alone"));
        ReturnToTheOthers();
        _ensemble[2].Notices.Clear();

        _ensemble.Crash(3);
        _ensemble.Run(60_000);

        Assert.DoesNotContain(_ensemble[2].Notices, notice => notice is { Kind: NoticeKind.Elected, Id: 1 });
        Assert.NotNull(Survivor.Peer.Introspection.Conflict);
        _ensemble.Rejoin(1, from: 2, isRunning: true);
        _ensemble.Run();
        Assert.Contains("/later", _ensemble.AssertSame());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_history_of_the_run_wins_if_the_others_rejoin_from_its_server(bool oneStaysDown)
    {
        ReadAlone(isStandalone: true).Do(Ask.Create("/alone"));
        ReturnToTheOthers();

        _ensemble.Crash(2, 3);
        _ensemble[2].RequestRejoin(from: 1);
        _ensemble[3].RequestRejoin(from: 1);
        _ensemble.Start(oneStaysDown ? [2] : [2, 3]);
        _ensemble.Run(12_000);

        Assert.Equal(["/alone"], _ensemble.AssertSame());
    }

    public void Dispose() => _ensemble.Dispose();

    private void StartAlone(bool isStandalone)
    {
        _ensemble.Restart(1, isStandalone ? null : SteppedServer.Config(1));
        _ensemble.Run(500);
    }

    private TestClient ReadAlone(bool isStandalone)
    {
        StartAlone(isStandalone);
        var reader = Resume();
        Survivor.Pass(UntilExpired);
        Assert.False(reader.Sees("/lock"));
        return reader;
    }

    private void ReturnToTheOthers()
    {
        _ensemble.Crash(1);
        _ensemble.Start(2, 3);
        _ensemble.Run(2_000);
        _ensemble.Write(3, "/later");
        _ensemble.Restart(1, SteppedServer.Config(3));
        _ensemble.Run(6_000);
    }

    private TestClient Resume()
    {
        var client = Survivor.Open();
        client.SendConnect(_waiter.Timeout, _waiter.SessionId, _waiter.Password);
        _ensemble.Run(100);
        return client;
    }

    private string[] ZnodesAmongOthers()
    {
        _ensemble.Crash(1);
        Survivor.DiskWaits = false;
        _ensemble.Restart(1, SteppedServer.Config(3));
        _ensemble.Start(2);
        _ensemble.Run(2_000);
        Assert.Equal(2, _ensemble.Serving(1, 2).Count());
        return _ensemble[2].ZnodesOnDisk();
    }
}
