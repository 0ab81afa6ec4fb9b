using Quoll.Protocol;
using Quoll.Storage;
using Quoll.Tests.Core.Zab;

namespace Quoll.Tests.Storage;

/// <summary>Recovery on a log whose writer the system cannot reveal, for example on another machine.</summary>
public sealed class LiveLogTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("quoll-live-").FullName;
    private readonly TxnLog _log;
    private long _last;

    public LiveLogTests()
    {
        _log = new TxnLog(new FileDisk(), _folder, new TxnLogOptions(PreAllocSize: 4 << 20));
        Append();
    }

    private string LogPath => Path.Combine(_folder, "log.1");

    [Fact]
    public void A_log_that_ends_in_zeros_keeps_its_length_and_contents()
    {
        _log.Dispose();
        var before = File.ReadAllBytes(LogPath);

        NewRecovery().Run(() => new Target(() => { }));

        Assert.Equal(before, File.ReadAllBytes(LogPath));
    }

    [Fact]
    public void A_log_that_grows_during_the_recovery_is_refused_as_in_use_and_loses_nothing()
    {
        var refusal = Assert.Throws<StorageException>(() => NewRecovery().Run(() => new Target(Append)));

        Assert.Contains("stop the server that is writing", refusal.Message, StringComparison.Ordinal);
        Assert.Null(refusal.LastResort);
        Assert.Equal(new Zxid(2), NewRecovery().Scan().LastZxid);
    }

    [Fact]
    public void A_recovery_that_fails_repairs_nothing()
    {
        Append();
        _log.End();
        var torn = File.ReadAllBytes(LogPath)[..^5];
        File.WriteAllBytes(LogPath, torn);
        File.WriteAllText(Path.Combine(_folder, "snapshot.9"), "corrupt, and ahead of the log");

        Assert.Throws<StorageException>(() => NewRecovery().Run(() => new Target(() => { })));

        Assert.Equal(torn, File.ReadAllBytes(LogPath));
    }

    public void Dispose()
    {
        _log.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private Recovery NewRecovery() => new(new FileDisk(), _folder, _folder, LogFiles.MaxTxn, trustEmpty: true);

    private void Append()
    {
        var zxid = new Zxid(++_last);
        _log.Append(zxid, DataDirectory.TxnOf(zxid, "n"));
        _log.Sync();
    }

    private sealed class Target(Action onTransaction) : IRecoveryTarget
    {
        public void Load(Zxid zxid, Action<ISnapshotHandler> source) => source(new SnapshotBody.Nobody());

        public void Replay(ReadOnlySpan<byte> txn) => onTransaction();
    }
}
