using Quoll.Admin.Commands;
using Quoll.Core;
using Quoll.Core.Roles;
using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Server.Files;
using Quoll.Storage;
using Quoll.Tests.Storage;
using Quoll.Tools.Backups;

namespace Quoll.Tests.Core.Zab;

/// <summary>Restored data has the newest epoch, and wins an election. It must undo no write of other members.</summary>
public sealed class RestoredMemberTests : IDisposable
{
    /// <summary>Longer than <c>initLimit</c>, after which refusals become a conflict.</summary>
    private const int UntilConflict = 30_000;

    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("quoll-restored-");
    private readonly SteppedEnsemble _ensemble = new(SteppedServer.Config(3));
    private int _restores;

    public RestoredMemberTests()
    {
        _ensemble.Run();
        Write("/saved");
    }

    public void Dispose()
    {
        _ensemble.Dispose();
        _home.Delete(recursive: true);
    }

    /// <summary>With later epochs, the backups go on beyond the restored point.</summary>
    [Theory]
    [InlineData(0, 0)]
    [InlineData(0, 2)]
    [InlineData(1, 0)]
    [InlineData(2, 2)]
    public void Members_with_later_writes_refuse_a_restored_one(int earlierRestores, int laterEpochs)
    {
        for (var round = 0; round < earlierRestores; round++)
        {
            Replace(Restore(_ensemble[1].Reloaded()), 1, 2, 3);
            Write($"/round{round}");
        }

        var backup = _ensemble[1].Reloaded();
        Write("/later");

        Replace(Restore(backup, laterEpochs), 1);

        AssertLaterWriteIsKept();
    }

    [Fact]
    public void The_only_other_member_advises_to_rejoin_the_restored_one()
    {
        var backup = _ensemble[1].Reloaded();
        Write("/later");
        Install(Restore(backup), 1);

        _ensemble.Start(1, 2);
        _ensemble.Run(2 * UntilConflict);

        Assert.Contains(_ensemble[2].Notices, notice => notice is { Kind: NoticeKind.HistoryConflict, Text: { } text }
            && text.Contains("only if you have restored the whole ensemble on purpose", StringComparison.Ordinal)
            && text.EndsWith("run quoll rejoin on server 1, with --from 2", StringComparison.Ordinal));
    }

    [Fact]
    public async Task They_also_refuse_data_that_the_admin_server_has_restored()
    {
        var snapshot = RestoredDirectory.WriteSnapshot(
            _ensemble[1].Reloaded(), _home.CreateSubdirectory("upload").FullName, DateTimeOffset.UtcNow);
        Write("/later");
        var path = _home.CreateSubdirectory("data").FullName;
        using var directory = new Quoll.Server.Files.DataDirectory(
            new StorageSettings { DataDir = path, LogDir = path }, new FileDisk());
        await using var upload = File.OpenRead(snapshot);

        await new SnapshotUpload(directory).SaveAsync(upload, default, 1 << 20, TestContext.Current.CancellationToken);
        new PendingRestore(directory).Install(now: 0);
        Replace(directory.Snapshots, 1);

        AssertLaterWriteIsKept();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_forgotten_member_without_later_writes_follows_the_restored_ones(bool hasAllSaved)
    {
        if (!hasAllSaved)
            _ensemble.Crash(3);
        _ensemble.Run();
        Write("/second");
        if (hasAllSaved)
            _ensemble.Crash(3);
        _ensemble.Run();
        var backup = _ensemble[1].Reloaded();
        Write("/later");

        Replace(Restore(backup), 1, 2);

        Assert.Equal(["/saved", "/second"], _ensemble.AssertSame());
    }

    // The members save their commit marks within the second after the write.
    private void Write(string path)
    {
        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(_ensemble.Client(2), Ask.Create(path)));
        _ensemble.Run(2_000);
    }

    private string Restore(RecoveredState state, int laterEpochs = 0)
    {
        var now = new DateTimeOffset(2026, 6, ++_restores, 0, 0, 0, TimeSpan.Zero);
        var record = RestoredDirectory.Renew(state, Zxid.OfEpoch(state.LastZxid.Epoch + laterEpochs), now);
        var snapshot = RestoredDirectory.Write(state, Path.Combine(_home.FullName, $"{_restores}"), now, record);
        return Path.GetDirectoryName(snapshot)!;
    }

    private void Replace(string folder, params long[] members)
    {
        Install(folder, members);
        _ensemble.Start(1, 2, 3);
        _ensemble.Run(UntilConflict);
    }

    // Stops all members, and gives some of them the folder's files.
    private void Install(string folder, params long[] members)
    {
        _ensemble.Crash([.. ((long[])[1, 2, 3]).Where(id => _ensemble[id].IsUp)]);
        foreach (var disk in members.Select(id => _ensemble[id].Disk))
        {
            foreach (var path in disk.Paths.ToList())
                disk.Delete(path);
            disk.SyncDirectory(LogFiles.Directory);
            foreach (var file in Directory.GetFiles(folder))
                disk.Put(LogFiles.PathOf(Path.GetFileName(file)), File.ReadAllBytes(file));
        }
    }

    // The restored member stays out, unless the others begin an epoch above its own. It then copies their data.
    private void AssertLaterWriteIsKept()
    {
        Assert.Equal(2, _ensemble.Serving(2, 3).Count());
        Assert.All(_ensemble.Serving(1, 2, 3), server => Assert.Contains("/later", server.ZnodesOnDisk()));
    }
}
