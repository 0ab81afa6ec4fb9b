using Quoll.Protocol.Platform;

namespace Quoll.Storage;

/// <summary>
/// Frees the space of purged files in small steps on a background thread. While a file system frees a large file in one
/// go, the log's fsync can wait for hundreds of milliseconds. If the process ends, the kernel frees the rest.
/// </summary>
internal sealed class SpaceReclaimer
{
    /// <summary>The bytes freed in a step, unless <see cref="TimeLimit"/> requires more.</summary>
    public const int Step = 1024 * 1024;

    /// <summary>With less free space on the disk, files are freed immediately.</summary>
    public const long MinFreeSpace = 1024 * 1024 * 1024;

    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);

    private const int MinFileSize = 256 * 1024;
    private const int MaxFiles = 4096;
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(5);

    /// <summary>Lets a reader finish an open call that found the name just before it was deleted.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private Task _last = Task.CompletedTask;   // purges are freed one after another
    private long _fullAt = long.MinValue;

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    public Action<TimeSpan> Sleep { get; init; } = Thread.Sleep;

    public Func<string, long> FreeSpace { get; init; } = directory => DiskSpace.Of(directory).Free;

    /// <summary>Ends the steps of all purges so far. A user's quota does not show in the free space.</summary>
    public void OnDiskFull() => Volatile.Write(ref _fullAt, Clock.GetTimestamp());

    /// <summary>Deletes files. Their names are gone on return, and the task completes when all are closed.</summary>
    /// <param name="paths">The files, in the order of deletion.</param>
    /// <param name="trySyncDirectories">Makes the deletions durable; false if the file system cannot.</param>
    public Task Delete(IReadOnlyList<string> paths, Func<bool> trySyncDirectories)
    {
        var purge = new Purge([], [.. paths.Select(DirectoryOf).Distinct()], Clock.GetTimestamp());
        var supported = Array.FindAll(purge.Directories, HeldFile.IsSupportedIn);
        Task? freeing = null;
        try
        {
            foreach (var path in paths)
            {
                var mayHold = supported.Contains(DirectoryOf(path)) && purge.Files.Count < MaxFiles && !IsUrgent(purge);
                if (mayHold && HeldFile.TryHold(path, MinFileSize) is { } file)
                    purge.Files.Add(file);
                SharedFiles.Delete(path);
            }

            // Until the directories are synced, a crash could bring a truncated file back under its name.
            if (trySyncDirectories() && purge.Files.Count > 0)
            {
                var deletedAt = Clock.GetTimestamp();
                _last = freeing = _last.ContinueWith(
                    _ => Free(purge, deletedAt), default, TaskContinuationOptions.LongRunning, TaskScheduler.Default);
            }

            return freeing ?? Task.CompletedTask;
        }
        finally
        {
            if (freeing is null)
                purge.Close();
        }
    }

    private static string DirectoryOf(string path) => Path.GetDirectoryName(Path.GetFullPath(path))!;

    private void Free(Purge purge, long deletedAt)
    {
        try
        {
            while (Clock.GetElapsedTime(deletedAt) < Grace && !IsUrgent(purge))
                Sleep(Rest);
            Truncate(purge);
        }
        finally
        {
            purge.Close();
        }
    }

    private void Truncate(Purge purge)
    {
        var (start, steps) = (Clock.GetTimestamp(), 0);
        var inLaterFiles = purge.Files.Sum(file => file.Length);
        foreach (var file in purge.Files)
        {
            inLaterFiles -= file.Length;
            var isOurs = !IsUrgent(purge) && file.TryClaim();
            while (isOurs && file.Length > 0 && !IsUrgent(purge))
            {
                // On a slow disk, or with very much to free, larger steps keep the time limit.
                var timePerStep = (Clock.GetElapsedTime(start) + Rest) / ++steps;
                var stepsLeft = Math.Max((long)(TimeLeft(purge) / timePerStep), 1);
                var step = Math.Max((file.Length + inLaterFiles) / stepsLeft, Step);
                isOurs = file.TryTruncate(Math.Max(file.Length - step, 0) & -AlignedBuffer.Alignment);
                Sleep(Rest);
            }

            file.Dispose();
        }
    }

    private TimeSpan TimeLeft(Purge purge) => TimeLimit - Clock.GetElapsedTime(purge.Start);

    private bool IsUrgent(Purge purge)
    {
        if (TimeLeft(purge) <= TimeSpan.Zero || Volatile.Read(ref _fullAt) >= purge.Start)
            return true;
        try
        {
            return purge.Directories.Min(FreeSpace) < MinFreeSpace || HeldFile.AreDescriptorsScarce();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return true;   // a disk that cannot be measured may be full
        }
    }

    private sealed record Purge(List<HeldFile> Files, string[] Directories, long Start)
    {
        public void Close() => Files.ForEach(file => file.Dispose());
    }
}
