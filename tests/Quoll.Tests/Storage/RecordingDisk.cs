using Quoll.Storage;

namespace Quoll.Tests.Storage;

/// <summary>Passes everything on to a disk, and records each change, so that a <see cref="PowerCut"/> can repeat it.</summary>
internal sealed class RecordingDisk(IDisk inner) : IDisk
{
    private int _files;

    /// <summary>Runs before each new name, new length, write or sync. It may throw to prevent the change.</summary>
    public Action BeforeChange { get; init; } = () => { };

    /// <summary>Runs before an existing file is opened.</summary>
    public Action BeforeOpen { get; init; } = () => { };

    public List<Action<PowerCut>> Changes { get; } = [];

    /// <summary>Directories in the order in which they were created and synced.</summary>
    public List<string> DirectoryChanges { get; } = [];

    public long ReportedFreeSpace { get; init; }

    public long ReservedBytes { get; private set; }

    long IDisk.FreeSpace(string directory) => ReportedFreeSpace;

    public IReadOnlyList<string> List(string directory) => inner.List(directory);

    public bool DirectoryExists(string directory) => inner.DirectoryExists(directory);

    public void CreateDirectory(string directory)
    {
        inner.CreateDirectory(directory);
        DirectoryChanges.Add($"create {directory}");
    }

    public void SyncDirectory(string directory)
    {
        BeforeChange();
        inner.SyncDirectory(directory);
        DirectoryChanges.Add($"sync {directory}");
        Changes.Add(cut => cut.SyncDirectory(directory));
    }

    public IDiskFile Create(string path, bool direct = false)
    {
        BeforeChange();
        var file = new RecordedFile(this, inner.Create(path, direct), _files++);
        Changes.Add(cut => cut.Create(file.Number, path));
        return file;
    }

    public IDiskFile Open(string path)
    {
        BeforeOpen();
        var file = new RecordedFile(this, inner.Open(path), _files++);
        Changes.Add(cut => cut.Open(file.Number, path));
        return file;
    }

    public void Rename(string from, string to)
    {
        BeforeChange();
        inner.Rename(from, to);
        Changes.Add(cut => cut.Rename(from, to));
    }

    public void Delete(string path)
    {
        BeforeChange();
        inner.Delete(path);
        Changes.Add(cut => cut.Delete(path));
    }

    private sealed class RecordedFile(RecordingDisk disk, IDiskFile file, int number) : IDiskFile
    {
        public int Number { get; } = number;

        public int Alignment => file.Alignment;

        public long Length => file.Length;

        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            disk.BeforeChange();
            file.Write(offset, bytes);
            var copy = bytes.ToArray();
            disk.Changes.Add(cut => cut.Write(Number, (int)offset, copy));
        }

        public bool TryReserve(long length)
        {
            disk.BeforeChange();
            var before = Length;
            var done = file.TryReserve(length);
            disk.ReservedBytes += Length - before;
            if (Length != before)
                disk.Changes.Add(cut => cut.SetLength(Number, (int)length));
            return done;
        }

        public void Truncate(long length)
        {
            disk.BeforeChange();
            file.Truncate(length);
            disk.Changes.Add(cut => cut.SetLength(Number, (int)length));
        }

        public void Sync()
        {
            disk.BeforeChange();
            file.Sync();
            disk.Changes.Add(cut => cut.Sync(Number));
        }

        public void Dispose() => file.Dispose();
    }
}
