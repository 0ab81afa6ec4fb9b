using System.Runtime.CompilerServices;
using Quoll.Protocol.Platform;

namespace Quoll.Tools.Subtrees;

/// <summary>
/// A validated export that can be read repeatedly, in the order of a walk, without holding it in memory. A sorted file
/// is read in place. Other input goes through an external merge sort.
/// </summary>
/// <param name="root">The new path of the first znode.</param>
/// <param name="warn">Reports that no temporary file can be created.</param>
/// <param name="chunkLength">The number of characters that are sorted in memory.</param>
internal sealed class SortedArchive(string root, Action<string> warn, int chunkLength = 2_000_000) : IDisposable
{
    private static readonly Comparer<(string Path, int Run)> MergeOrder = Comparer<(string Path, int Run)>.Create(
        (left, right) => left.Path == right.Path
            ? left.Run.CompareTo(right.Run)
            : ZnodeCopy.WalkOrder.Compare(left.Path, right.Path));

    /// <summary>Sorted parts of the input, in the order in which they were read.</summary>
    private readonly List<Stream> _runs = [];

    private string? _lastPath;

    /// <inheritdoc cref="RestoreRules.RootIsClosed"/>
    public bool RootIsClosed { get; private set; }

    /// <exception cref="CopyException">A line is invalid.</exception>
    public async Task LoadAsync(FileInfo file, CancellationToken stop)
    {
        var stream = Directory.Exists(file.FullName)
            ? throw new CopyException($"{file} is a folder, but --file needs a file.")
            : file.OpenRead();
        _runs.Add(stream);
        if (stream.CanSeek && await IsSortedAsync(stream, stop))
            return;
        _runs.Clear();
        using var lines = StrictText.Open(stream);
        if (stream.CanSeek)
            stream.Position = 0;
        await LoadAsync(lines, stop);
    }

    /// <exception cref="CopyException">A line is invalid.</exception>
    public async Task LoadAsync(TextReader lines, CancellationToken stop)
    {
        var (chunk, length) = (new List<(string Path, string Text)>(), 0L);
        await foreach (var (line, text) in ArchiveLine.ReadAsync(lines, root, stop, () => RootIsClosed = true))
        {
            if (length >= chunkLength)
            {
                Store(chunk, CreateTemporaryFile);
                (chunk, length) = ([], 0);
            }

            chunk.Add((line.Znode.Path, text));
            length += line.Znode.Path.Length + text.Length;
        }

        if (chunk.Count > 0)
            Store(chunk, () => new MemoryStream());
    }

    /// <summary>Of several lines for one path, only the last is returned.</summary>
    public async IAsyncEnumerable<ArchivedZnode> ReadAsync([EnumeratorCancellation] CancellationToken stop)
    {
        var readers = _runs.ConvertAll(run => ReadRunAsync(run, stop).GetAsyncEnumerator(stop));
        var heads = new PriorityQueue<ArchivedZnode, (string Path, int Run)>(MergeOrder);
        try
        {
            for (var run = 0; run < readers.Count; run++)
                await AdvanceAsync(run);
            while (heads.TryDequeue(out var line, out var place))
            {
                await AdvanceAsync(place.Run);
                if (!heads.TryPeek(out _, out var next) || next.Path != place.Path)
                    yield return line;
            }
        }
        finally
        {
            await CloseAsync();
        }

        async ValueTask CloseAsync()
        {
            foreach (var reader in readers)
                await reader.DisposeAsync();
        }

        async ValueTask AdvanceAsync(int run)
        {
            if (await readers[run].MoveNextAsync())
                heads.Enqueue(readers[run].Current, (readers[run].Current.Znode.Path, run));
        }
    }

    public void Dispose() => _runs.ForEach(run => run.Dispose());

    private async IAsyncEnumerable<ArchivedZnode> ReadRunAsync(
        Stream run, [EnumeratorCancellation] CancellationToken stop)
    {
        run.Position = 0;
        using var lines = StrictText.Open(run, leaveOpen: true);
        await foreach (var (line, _) in ArchiveLine.ReadAsync(lines, root, stop, () => RootIsClosed = true))
            yield return line;
    }

    private async Task<bool> IsSortedAsync(Stream file, CancellationToken stop)
    {
        var previous = "";
        await foreach (var line in ReadRunAsync(file, stop))
        {
            if (ZnodeCopy.WalkOrder.Compare(previous, line.Znode.Path) > 0)
                return false;
            previous = line.Znode.Path;
        }

        return true;
    }

    // A chunk that continues the last run is appended to it, so sorted input needs only one file.
    private void Store(List<(string Path, string Text)> chunk, Func<Stream> createRun)
    {
        var sorted = chunk.OrderBy(line => line.Path, ZnodeCopy.WalkOrder).ToList();
        if (_lastPath is null || ZnodeCopy.WalkOrder.Compare(_lastPath, sorted[0].Path) > 0)
            _runs.Add(createRun());
        using var writer = new StreamWriter(_runs[^1], leaveOpen: true);
        sorted.ForEach(line => writer.WriteLine(line.Text));
        _lastPath = sorted[^1].Path;
    }

    private Stream CreateTemporaryFile()
    {
        var path = Path.Combine(Path.GetTempPath(), $"quoll-import-{Guid.NewGuid():N}");
        try
        {
            // The open file stays usable, and not even a killed command leaves its data behind.
            var file = PrivateFiles.Create(path);
            File.Delete(path);
            return file;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (_runs.Count == 0)
                warn($"The input is kept in memory, because no temporary file can be created (TMPDIR): {e.Message}");
            return new MemoryStream();
        }
    }
}
