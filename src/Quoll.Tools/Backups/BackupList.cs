using System.Security.Cryptography;
using System.Text;

namespace Quoll.Tools.Backups;

/// <summary>The backups in a store at one time. Descriptions are read when they are needed.</summary>
internal sealed class BackupList
{
    private readonly IBackupStore _store;
    private readonly Action<string> _remark;
    private readonly CancellationToken _stop;
    private readonly HashSet<string> _described;
    private readonly Dictionary<string, BackupRun> _read = [];

    private BackupList(IBackupStore store, IEnumerable<StoredFile> files, Action<string> remark, CancellationToken stop)
    {
        (_store, _remark, _stop) = (store, remark, stop);
        Files = [.. files.Where(file => BackupRun.IsOfBackup(file.Name)).OrderBy(file => file.Name, StringComparer.Ordinal)];
        Descriptions = [.. Files.Select(file => file.Name).Where(BackupRun.IsDescription)];
        _described = [.. Descriptions.Select(BackupRun.NameOf)];
    }

    /// <summary>The files of all backups, also of interrupted ones, oldest first.</summary>
    public List<StoredFile> Files { get; }

    /// <summary>The files that describe backups, oldest first.</summary>
    public List<string> Descriptions { get; }

    /// <param name="store">The store.</param>
    /// <param name="remark">Is told of each description that is passed over.</param>
    /// <param name="stop">Cancels all requests of the list.</param>
    public static async Task<BackupList> ReadAsync(IBackupStore store, Action<string> remark, CancellationToken stop) =>
        new(store, await store.ListAsync(stop), remark, stop);

    /// <summary>False for the files of a backup that was interrupted, or that still runs.</summary>
    public bool IsComplete(StoredFile file) => _described.Contains(BackupRun.NameOf(file.Name));

    /// <summary>The number of descriptions of backups up to a time.</summary>
    public int CountUpTo(DateTimeOffset time) => ~Descriptions.BinarySearch(BackupRun.NameAt(time) + "/", StringComparer.Ordinal);

    /// <exception cref="InvalidDataException">The description is damaged or missing.</exception>
    public async Task<BackupRun> DescribeAsync(string file)
    {
        if (!_read.TryGetValue(file, out var run))
            _read[file] = run = await BackupRun.ReadAsync(_store, file, _stop);
        return run;
    }

    /// <summary>The first whole description from an index on, in steps of 1 or -1; null if there is none.</summary>
    public async Task<BackupRun?> WholeFromAsync(int index, int step)
    {
        for (; index >= 0 && index < Descriptions.Count; index += step)
        {
            try
            {
                return await DescribeAsync(Descriptions[index]);
            }
            catch (InvalidDataException e)
            {
                _remark($"Skipped: {e.Message}");
            }
        }

        return null;
    }

    /// <summary>The whole description before another, of any history; null if there is none.</summary>
    public Task<BackupRun?> BeforeAsync(BackupRun run) => WholeFromAsync(IndexOf(run) - 1, step: -1);

    /// <summary>The backup that another one continues; null if that one begins a history.</summary>
    /// <exception cref="InvalidDataException">Its description is damaged or missing.</exception>
    public async Task<BackupRun?> PredecessorAsync(BackupRun run)
    {
        if (run.Previous is { } named)
            return await DescribeAsync(named);
        if (!run.Continues)
            return null;

        // A description without a basis names no predecessor. Another server's backup may lie between the two.
        for (var index = IndexOf(run) - 1; index >= 0; index--)
        {
            if (await DescribeAsync(Descriptions[index]) is var earlier && earlier.Last == run.After)
                return earlier;
        }

        throw new InvalidDataException(
            $"The backup chain is broken: {run.File} is incremental, and the preceding backup, which ends at zxid "
            + $"{run.After}, is missing.");
    }

    /// <summary>The files that a restore of a backup may read, except its own description.</summary>
    public IEnumerable<StoredFile> BasisOf(BackupRun run, string first)
    {
        var last = first == run.Name || run.Previous is null ? "" : BackupRun.NameOf(run.Previous) + "/";
        return Files.Where(file => IsBetween(file.Name, first, last) ? IsComplete(file) : run.Files.Any(own => own.Name == file.Name));
    }

    /// <summary>True if all files that a backup needs are as they were when it was made.</summary>
    public bool HasBasisOf(BackupRun run) => run.Basis is { } basis && basis.Sum == SumOf(BasisOf(run, basis.First));

    public static string SumOf(IEnumerable<StoredFile> files)
    {
        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var file in files)
            sha.AppendData(Encoding.UTF8.GetBytes($"{file.Name} {file.Version}\n"));
        return Convert.ToHexStringLower(sha.GetHashAndReset());
    }

    private static bool IsBetween(string name, string first, string last) =>
        string.CompareOrdinal(name, first) >= 0 && string.CompareOrdinal(name, last) < 0;

    private int IndexOf(BackupRun run) => Descriptions.BinarySearch(run.File, StringComparer.Ordinal);
}
