using Quoll.Protocol;
using Quoll.Storage;
using Quoll.Tools.Backups;

namespace Quoll.Tests.Tools;

/// <summary>
/// Two ensembles and an operator, driven by a seed. A backup that succeeds must restore to its server's tree, and a restore that
/// succeeds must have the tree of its moment.
/// </summary>
internal sealed class BackupRuns : IDisposable
{
    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("quoll-backups-");
    private readonly SteppedClock _clock = new();
    private readonly Random _random;
    private readonly ModelServer[] _servers;
    private readonly string _target;
    private readonly FolderStore _store;

    /// <summary>Moments that the backups must have, as long as nobody has touched their files.</summary>
    private readonly List<(BackupPoint Point, ModelServer Server)> _claimed = [];

    private ModelServer _server;

    public BackupRuns(int seed)
    {
        _random = new Random(seed);
        _servers = [new(Path.Combine(_home.FullName, "a"), _clock), new(Path.Combine(_home.FullName, "b"), _clock)];
        _server = _servers[0];
        _target = _home.CreateSubdirectory("backups").FullName;
        _store = new FolderStore(_target);
    }

    /// <summary>The numbers of backups and of restores that have succeeded.</summary>
    public (int Backups, int Restores) Checked { get; private set; }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async Task RunAsync(int steps)
    {
        for (var step = 0; step < steps; step++)
            await StepAsync();
        foreach (var (point, server) in _claimed.Where(_ => _random.Next(4) == 0))
            Assert.Equal((point, server.DigestAt(point)), (point, (await LoadAsync(point)).State.Digest));
    }

    public void Dispose()
    {
        _store.Dispose();
        _home.Delete(recursive: true);
    }

    private Task StepAsync() => _random.Next(40) switch
    {
        < 10 => Do(() => _server.Write(_random.Next(1, 6))),
        < 13 => _server.ElectAsync(_random.Next(3), () => _random.Next(2) == 0 ? BackUpAsync(_store) : Task.CompletedTask),
        < 16 => Do(_server.WriteSnapshot),
        < 18 => Do(() => _server.CatchUp(_random.Next(1, 4))),
        18 => Do(() => _server.Purge(_random.Next(1, 3))),
        19 => Do(() => _server = _servers[_random.Next(2)]),
        20 => Do(_random.Next(2) == 0 ? _server.CopySnapshot : () => _server.DeleteLog(_random)),
        21 => Do(Damage),
        22 => BackUpAsync(new FaultyStore(_store, _random.Next(3), () => throw new IOException("The backup is killed."))),
        23 => BackUpAsync(new FaultyStore(_store, _random.Next(2), PurgeAll)),
        24 => BackUpAsync(_store, isStopped: true),
        25 => BackUpAsync(_store, keep: TimeSpan.FromMilliseconds(_random.Next(100))),
        < 33 => BackUpAsync(_store),
        < 37 => TryRestoreAsync(LoadAsync),
        _ => TryRestoreAsync(point => Task.FromResult(DirectoryPast.Load(_server.Source(isStopped: true), point, Stop))),
    };

    private static Task Do(Action step)
    {
        step();
        return Task.CompletedTask;
    }

    private void PurgeAll()
    {
        _server.Write(1);
        _server.WriteSnapshot();
        _server.Write(1);
        _server.Purge(1);
    }

    private void Damage()
    {
        if (Directory.GetFiles(_target).Order(StringComparer.Ordinal).ToList() is not [_, ..] files)
            return;
        var file = files[_random.Next(files.Count)];
        if (_random.Next(2) == 0)
            File.Delete(file);
        else
            File.WriteAllBytes(file, File.ReadAllBytes(file)[1..].Append((byte)1).Append((byte)2).ToArray());
        _claimed.Clear();
    }

    private async Task BackUpAsync(IBackupStore store, bool isStopped = false, TimeSpan? keep = null)
    {
        var (time, digest) = (_clock.Step(), _server.Digest);
        var writer = new BackupWriter(store, _server.Source(isStopped), _clock, remark =>
        {
            if (remark.Contains("starts again", StringComparison.Ordinal))
                (time, digest) = (_clock.Step(), _server.Digest);
        })
        { MuchLog = _random.Next(2000) };
        BackupRun run;
        try
        {
            run = await writer.RunAsync(Stop);
        }
        catch (Exception e) when (e is IOException or StorageException)
        {
            return;   // a backup may fail, but then it claims nothing
        }

        if (keep is { } kept)
        {
            await BackupRetention.DeleteBeforeAsync(_store, run, time - kept, _ => { }, Stop);
            _claimed.RemoveAll(claim => claim.Point.Time < time - kept);
        }

        Assert.Equal(digest, (await LoadAsync(default)).State.Digest);
        Checked = (Checked.Backups + 1, Checked.Restores);
        var since = _claimed is [.., var (last, server)] && server == _server && run.Previous is not null ? last.Time!.Value : time;
        var changes = _server.History.Where(change => change.Time > since && change.Time < time).Select(change => change.Time);
        _claimed.AddRange(changes.Append(time).Select(moment => (new BackupPoint(moment, null), _server)));
    }

    private async Task<RestoredState> LoadAsync(BackupPoint point)
    {
        using var reader = new BackupReader(_store, _clock, _ => { });
        return await reader.LoadAsync(point, Stop);
    }

    private async Task TryRestoreAsync(Func<BackupPoint, Task<RestoredState>> load)
    {
        var time = _server.Born + ((_clock.Now - _server.Born) * _random.NextDouble());
        var zxid = _server.History.Count > 0 ? _server.History[_random.Next(_server.History.Count)].Zxid : default(Zxid);
        var point = _random.Next(2) == 0 ? new BackupPoint(time, null) : new BackupPoint(null, zxid);
        try
        {
            if (await load(point) is not { DigestMismatch: null } restored)
                return;
            var server = _servers.Single(server => server.Folder == restored.Server);
            Assert.Equal((point, server.DigestAt(point)), (point, restored.State.Digest));
            Checked = (Checked.Backups, Checked.Restores + 1);
        }
        catch (InvalidDataException)
        {
            // A restore may refuse a moment, unless a backup has claimed it.
        }
    }

    /// <summary>A store at which something happens during one write.</summary>
    private sealed class FaultyStore(IBackupStore store, int writes, Action fault) : IBackupStore
    {
        private int _left = writes;

        public Task<IReadOnlyList<StoredFile>> ListAsync(CancellationToken stop) => store.ListAsync(stop);

        public Task ReadAsync(string name, Stream to, CancellationToken stop) => store.ReadAsync(name, to, stop);

        public Task WriteAsync(string name, Func<Stream, Task> write, CancellationToken stop) => store.WriteAsync(name, async to =>
        {
            await write(to);
            if (_left-- == 0)
                fault();
        }, stop);

        public Task DeleteAsync(string name, CancellationToken stop) => store.DeleteAsync(name, stop);

        public void Dispose() => store.Dispose();
    }
}
