using System.CommandLine;
using System.Text.RegularExpressions;
using Quoll.Protocol;
using Quoll.Protocol.Platform;
using Quoll.Server.Config;
using Quoll.Tools.Backups;

namespace Quoll.Cli;

/// <summary>Where the transactions of a source end.</summary>
internal enum LogEnd
{
    /// <summary>At the last one that the server has logged.</summary>
    Present,
    MissingFile,
    LastBackup,
}

/// <summary>Finds what an operator names: backups, the files of a server, or one snapshot.</summary>
internal static partial class Sources
{
    /// <summary>A store has this time to answer, unless <c>--timeout</c> gives it another.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static Option<string?> DataLog() =>
        ShellCommands.Value<string?>("--data-log", "The server's dataLogDir, if it differs from dataDir.", "directory");

    public static IBackupStore OpenStore(Invocation invocation, string target)
    {
        if (target.StartsWith(S3Store.Scheme, StringComparison.Ordinal))
            return OpenBucket(invocation, target);
        if (Address().IsMatch(target))
        {
            throw new UsageException(
                $"{target}: expected a local folder, or s3://bucket/prefix with s3 in lower case.");
        }

        return new FolderStore(Path.GetFullPath(target));
    }

    /// <summary>The files of a server, with the address in its configuration, if that is named.</summary>
    /// <param name="data">The server's configuration file, or its data directory.</param>
    /// <param name="logs">The directory of its logs; null for that of the configuration, or for the data directory.</param>
    public static BackupSource OpenServer(string data, string? logs)
    {
        if (Directory.Exists(data))
            return BackupSource.In(data, logs ?? data);
        var read = ServerConfigReader.ReadForTool(data, Environment.GetEnvironmentVariable);
        var config = read.Config ?? throw new UsageException(string.Join('\n', read.Errors));
        var found = BackupSource.In(config.Storage.DataDir, logs ?? config.Storage.LogDir);
        var ports = config.Quorum.Ensemble is { } ensemble ? BackupSource.ElectionPortsOf(ensemble) : null;
        return found with { Server = OwnAddress.Of(config), ElectionPorts = ports };
    }

    /// <summary>The same for a reader of everything on disk, to which no server says where the log must end.</summary>
    public static BackupSource OpenWholeServer(string data, string? logs)
    {
        var source = OpenServer(data, logs);
        return source.HasLog || source.Server is not null || logs is not null
            ? source
            : throw new ShellException(
                $"{source.Logs} has no log files. Pass the server's configuration file instead, or set --data-log to "
                + "its dataLogDir. To continue without transaction logs, set --data-log to the data directory.");
    }

    /// <summary>The same, once the files have all that their server has confirmed so far.</summary>
    public static async Task<BackupSource> OpenCurrentAsync(Invocation invocation, string data, string? logs)
    {
        var files = OpenWholeServer(data, logs);
        await OwnServer.AwaitAsync(invocation, files, data);
        return files;
    }

    /// <summary>Loads the state at a point from any source, and says which moment that is.</summary>
    /// <param name="invocation">The command.</param>
    /// <param name="source">Backups, a configuration file, a data directory, or a snapshot.</param>
    /// <param name="logs">The directory of the logs, if the source is a data directory.</param>
    /// <param name="point">The point.</param>
    /// <param name="ignoresDigests">Accept a state whose digest is wrong.</param>
    public static async Task<RestoredState> LoadAsync(
        Invocation invocation, string source, string? logs, BackupPoint point, bool ignoresDigests)
    {
        if (point.Time > DateTimeOffset.UtcNow)
        {
            throw new UsageException(
                $"{point} is in the future. A time without a zone is read as this machine's local time.");
        }

        invocation.Console.Progress($"loading {source}");
        var isSnapshot = IsSnapshot(source);
        if (isSnapshot && point != default)
            throw new UsageException("A snapshot holds only one point in time: omit --at, or name the data directory.");
        var restored = isSnapshot
            ? DirectoryPast.LoadSnapshot(Path.GetFullPath(source))
            : await LoadFromFilesAsync(invocation, source, logs, point);

        // Apache's server changes znodes while it writes a snapshot, and its own restore accepts that.
        if (restored.DigestMismatch is { } mismatch && !ignoresDigests && !isSnapshot)
            throw new InvalidDataException($"{source}: {mismatch}. Choose an earlier moment, or accept this state with --ignore-digests.");
        if (restored.DigestMismatch is not null)
            invocation.Console.Error($"This state may be inconsistent: {restored.DigestMismatch}.");
        return restored;
    }

    /// <summary>
    /// Reads the transactions of any source, at least those after a zxid. Returns the spans without a gap that they
    /// cover, of which a single snapshot has none.
    /// </summary>
    public static async Task<(List<(Zxid After, Zxid Last)> Spans, LogEnd End)> ReadLogsAsync(
        Invocation invocation, string source, string? logs, Zxid after, Action<ReadOnlySpan<byte>> take)
    {
        if (IsSnapshot(source))
            return ([], LogEnd.LastBackup);
        if (IsServer(source))
        {
            var files = await OpenCurrentAsync(invocation, source, logs);
            var spans = DirectoryPast.ReadAll(files, txn =>
            {
                invocation.Stop.ThrowIfCancellationRequested();
                take(txn);
            });
            var isCut = files.HasFileBetween(spans[^1].Last, new Zxid(long.MaxValue));
            return (spans, isCut ? LogEnd.MissingFile : LogEnd.Present);
        }

        using var store = OpenStore(invocation, source);
        using var reader = new BackupReader(store, TimeProvider.System, invocation.Console.Note);
        return (await reader.ReadLogsAsync(after, take, invocation.Stop), LogEnd.LastBackup);
    }

    /// <summary>True for a configuration file or a data directory.</summary>
    public static bool IsServer(string source) => File.Exists(source) ? !IsSnapshot(source) : IsDataDirectory(source);

    /// <summary>The moment of a state, in words.</summary>
    public static string MomentOf(RestoredState restored) =>
        $"{BackupPoint.TextOf(restored.Time)} (zxid {restored.State.LastZxid})";

    // Amazon's SDK blocks while it reads an answer. Sockets can be set up for that only before the first one exists.
    private static S3Store OpenBucket(Invocation invocation, string target)
    {
        if (invocation.Shell.IsInteractive)
            throw new UsageException("S3 is not available at the prompt. Run this as a separate quoll command.");
        SocketSettings.AllowBlocking();
        return new S3Store(target, invocation.Timeout ?? Timeout);
    }

    private static async Task<RestoredState> LoadFromFilesAsync(Invocation invocation, string source, string? logs, BackupPoint point)
    {
        if (IsServer(source))
            return DirectoryPast.Load(await OpenCurrentAsync(invocation, source, logs), point, invocation.Stop);
        using var store = OpenStore(invocation, source);
        using var reader = new BackupReader(store, TimeProvider.System, invocation.Console.Note);
        return await reader.LoadAsync(point, invocation.Stop);
    }

    // Somebody may have unpacked a snapshot beside the backups.
    private static bool IsDataDirectory(string source) => Directory.Exists(source) && BackupSource.IsIn(source)
        && !Directory.EnumerateFiles(source).Any(file => BackupRun.IsOfBackup(Path.GetFileName(file)));

    public static bool IsSnapshot(string source)
    {
        if (!File.Exists(source))
            return false;
        using var file = SharedFiles.OpenRead(source);
        var first = new byte[4];
        file.ReadAtLeast(first, first.Length, throwOnEndOfStream: false);
        return first is [0x1F, 0x8B, ..] or [0x82, (byte)'S', ..] || first.AsSpan().SequenceEqual("ZKSN"u8);
    }

    // A URL, or the host:/path of scp. A drive of Windows has one letter.
    [GeneratedRegex(@"\A([^/\\:]{2,}:/|[sS]3:)")]
    private static partial Regex Address();
}
