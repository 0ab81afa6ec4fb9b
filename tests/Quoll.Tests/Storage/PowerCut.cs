using Quoll.Hosting;

namespace Quoll.Tests.Storage;

/// <summary>
/// Repeats the changes that a <see cref="RecordingDisk"/> recorded, up to any point, and builds the disks that a power cut can leave there.
/// Of the unsynced sectors, lengths and names, some are new and the others old.
/// </summary>
internal sealed class PowerCut
{
    private const int SectorSize = MemoryDisk.SectorSize;
    private readonly Dictionary<int, Content> _files = [];
    private readonly Dictionary<string, Content> _names = [];
    private readonly Dictionary<string, Content> _syncedNames = [];
    private readonly List<(string Path, Content? Content, string? From)> _unsyncedNames = [];

    public void Create(int file, string path)
    {
        if (_names.TryGetValue(path, out var existing))
            existing.SetLength(0);
        else
            Change(path, new Content());
        Open(file, path);
    }

    public void Open(int file, string path) => _files[file] = _names[path];

    public void Rename(string from, string to) => Change(to, _names[from], from);

    public void Delete(string path) => Change(path, null);

    public void SyncDirectory(string directory)
    {
        foreach (var change in _unsyncedNames.Where(change => Path.GetDirectoryName(change.Path) == directory))
            Apply(_syncedNames, change);
        _unsyncedNames.RemoveAll(change => Path.GetDirectoryName(change.Path) == directory);
    }

    public void Write(int file, int offset, byte[] bytes) => _files[file].Write(offset, bytes);

    public void SetLength(int file, int length) => _files[file].SetLength(length);

    public void Sync(int file) => _files[file].Sync();

    /// <summary>One of the disks that a power cut can leave now. Names change in their order, as in a journal.</summary>
    public MemoryDisk DrawDisk(Random random)
    {
        var names = new Dictionary<string, Content>(_syncedNames);
        foreach (var change in _unsyncedNames.Take(random.Next(_unsyncedNames.Count + 1)))
            Apply(names, change);
        var disk = new MemoryDisk();
        foreach (var (path, content) in names)
            disk.Put(path, content.Draw(random));
        return disk;
    }

    private static void Apply(Dictionary<string, Content> names, (string Path, Content? Content, string? From) change)
    {
        if (change.From is not null)
            names.Remove(change.From);
        if (change.Content is null)
            names.Remove(change.Path);
        else
            names[change.Path] = change.Content;
    }

    private void Change(string path, Content? content, string? from = null)
    {
        _unsyncedNames.Add((path, content, from));
        Apply(_names, _unsyncedNames[^1]);
    }

    private sealed class Content
    {
        private readonly SortedSet<int> _unsynced = [];
        private byte[] _now = [];
        private byte[] _synced = [];

        public void Write(int offset, byte[] bytes)
        {
            if (offset + bytes.Length > _now.Length)
                SetLength(offset + bytes.Length);
            for (var sector = offset / SectorSize; sector * SectorSize < offset + bytes.Length; sector++)
                _unsynced.Add(sector);
            bytes.CopyTo(_now, offset);
        }

        public void SetLength(int length) => Array.Resize(ref _now, length);

        public void Sync()
        {
            _synced = [.. _now];
            _unsynced.Clear();
        }

        public byte[] Draw(Random random)
        {
            var bytes = new byte[DrawLength(random)];
            _synced.AsSpan(0, Math.Min(_synced.Length, bytes.Length)).CopyTo(bytes);
            foreach (var start in DrawSectors(random).Select(sector => sector * SectorSize))
            {
                var end = Math.Min(start + SectorSize, Math.Min(_now.Length, bytes.Length));
                if (start < end)
                    _now.AsSpan(start..end).CopyTo(bytes.AsSpan(start));
            }

            return bytes;
        }

        // A file may grow or shrink in steps that end at a sector.
        private int DrawLength(Random random)
        {
            var (least, max) = (Math.Min(_now.Length, _synced.Length), Math.Max(_now.Length, _synced.Length));
            return random.Next(5) switch
            {
                0 or 1 => _synced.Length,
                2 or 3 => _now.Length,
                _ => Math.Clamp(random.Next(least, max + 1) / SectorSize * SectorSize, least, max),
            };
        }

        private IEnumerable<int> DrawSectors(Random random)
        {
            var one = _unsynced.ElementAtOrDefault(random.Next(_unsynced.Count + 1));
            var share = random.NextDouble();
            return random.Next(6) switch
            {
                0 => [],
                1 => _unsynced,
                2 => _unsynced.Where(sector => sector == one),
                3 or 4 => _unsynced.Where(sector => sector != one),
                _ => _unsynced.Where(_ => random.NextDouble() < share),
            };
        }
    }
}
