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

    public void Dispose() => _ensemble.Dispose();

    private void StartAlone(bool isStandalone)
    {
        _ensemble.Restart(1, isStandalone ? null : SteppedServer.Config(1));
        _ensemble.Run(500);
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
