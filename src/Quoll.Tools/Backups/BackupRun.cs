using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Quoll.Protocol;
using Quoll.Storage;

namespace Quoll.Tools.Backups;

/// <summary>
/// What one backup has added to its target: new transactions, and sometimes a snapshot before them. It is saved as a file of JSON, after
/// the files that it names: an interrupted backup does not exist. The file's name has a part of its own SHA-256.
/// </summary>
internal sealed record BackupRun
{
    public const int NewestFormat = 1;
    private const string Suffix = ".json";
    private const int DigitsOfSum = 16;
    private const string NameFormat = "yyyyMMdd'T'HHmmssfff'Z'";

    public int Format { get; init; } = NewestFormat;

    /// <summary>The server had made no other changes at this time.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>The server that confirmed the changes; null if it was stopped.</summary>
    public string? Server { get; init; }

    /// <summary>The members' election ports, if they are known. A snapshot of restored data lists no members.</summary>
    public IReadOnlyList<string>? ElectionPorts { get; init; }

    /// <summary>The description of the last backup with files that this one continues; null if this one begins a history.</summary>
    public string? Previous { get; init; }

    /// <summary>The files that a restore of this backup needs. If it is null, the description names no predecessor either.</summary>
    public BackupBasis? Basis { get; init; }

    /// <summary>A new snapshot; null if this backup continues the one before.</summary>
    public SavedFile? Snapshot { get; init; }

    /// <summary>The zxid of the last snapshot that this backup or an earlier one has saved.</summary>
    public Zxid SnapshotZxid { get; init; }

    /// <summary>The time at which the server wrote that snapshot; null if it is not known.</summary>
    public DateTimeOffset? SnapshotFileTime { get; init; }

    /// <summary>The new transactions; null if there are none.</summary>
    public SavedFile? Log { get; init; }

    /// <summary>The transaction before the first of the log.</summary>
    public Zxid After { get; init; }

    /// <summary>The last transaction that this backup or an earlier one has saved.</summary>
    public Zxid Last { get; init; }

    /// <summary>The last transaction's checksum, which shows whether a log continues the same history; null if it is not known.</summary>
    public uint? Checksum { get; init; }

    /// <summary>Bytes of all logs since the last snapshot.</summary>
    public long LogBytes { get; init; }

    /// <summary>Bytes of the last snapshot.</summary>
    public long SnapshotBytes { get; init; }

    /// <summary>The beginning of the names of all files of this backup.</summary>
    [JsonIgnore]
    public string Name => NameAt(Time);

    [JsonIgnore]
    public IEnumerable<SavedFile> Files => new[] { Snapshot, Log }.OfType<SavedFile>();

    /// <summary>The name of the file with this description, once it is written.</summary>
    [JsonIgnore]
    public string File { get; init; } = "";

    /// <summary>The last snapshot has no change after this time.</summary>
    [JsonIgnore]
    public DateTimeOffset SnapshotWritten => SnapshotFileTime < Time ? SnapshotFileTime.Value : Time;

    /// <summary>True if this backup continues the history of an earlier one.</summary>
    [JsonIgnore]
    public bool Continues => Basis is null ? Snapshot is null || After < SnapshotZxid : Previous is not null;

    /// <summary>True if this backup's own files have a zxid, or if it confirms that zxid as the last.</summary>
    public bool Has(Zxid zxid)
    {
        var isInLog = zxid > After && zxid <= Last;
        var isFirstState = zxid == After && !Continues;
        return isInLog || isFirstState || zxid == Last;
    }

    /// <summary>This backup as the continuation of another, without changes so far.</summary>
    public BackupRun Continuing(BackupRun previous) => previous with
    {
        Time = Time,
        Server = Server,
        ElectionPorts = ElectionPorts,
        Previous = previous.Files.Any() ? previous.File : previous.Previous ?? previous.File,
        Snapshot = null,
        Log = null,
        After = previous.Last,
    };

    public static string NameAt(DateTimeOffset time) => time.UtcDateTime.ToString(NameFormat, CultureInfo.InvariantCulture);

    /// <summary>True if a file of a backup is its description.</summary>
    public static bool IsDescription(string file) => file.EndsWith(Suffix, StringComparison.Ordinal);

    /// <summary>True if the file belongs to a backup.</summary>
    public static bool IsOfBackup(string file) =>
        DateTime.TryParseExact(NameOf(file), NameFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out _);

    /// <summary>The <see cref="Name"/> of the backup that a file belongs to.</summary>
    public static string NameOf(string file) => file.Split('.')[0];

    /// <exception cref="InvalidDataException">The file is damaged or missing.</exception>
    /// <exception cref="StorageException">A newer version of Quoll has written it.</exception>
    public static async Task<BackupRun> ReadAsync(IBackupStore store, string file, CancellationToken stop)
    {
        using var text = new MemoryStream();
        await SavedFile.CopyAsync(store, file, text, stop);
        if (file != FileName(NameOf(file), text.ToArray()))
            throw new InvalidDataException($"{file} is corrupt: its name does not match its content.");
        text.Position = 0;
        var run = JsonSerializer.Deserialize(text, BackupJson.Default.BackupRun)!;
        return run.Format <= NewestFormat
            ? run with { File = file }
            : throw new StorageException($"{file} has format version {run.Format}: use a newer version of quoll.");
    }

    /// <summary>Writes the description, and returns what it then reads back.</summary>
    public async Task<BackupRun> WriteAsync(IBackupStore store, CancellationToken stop)
    {
        var text = JsonSerializer.SerializeToUtf8Bytes(this with { Format = NewestFormat }, BackupJson.Default.BackupRun);
        await store.WriteAsync(FileName(Name, text), file => file.WriteAsync(text, stop).AsTask(), stop);
        return await ReadAsync(store, FileName(Name, text), stop);
    }

    private static string FileName(string name, byte[] text) =>
        $"{name}.{Convert.ToHexStringLower(SHA256.HashData(text))[..DigitsOfSum]}{Suffix}";
}

/// <summary>The files that a backup builds on: those of all backups from one with a snapshot up to its predecessor, and its own.</summary>
/// <param name="First">The name of the backup with the snapshot.</param>
/// <param name="Sum">The SHA-256 of the files' names and versions in the store.</param>
internal sealed record BackupBasis(string First, string Sum);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, Converters = [typeof(ZxidJson)],
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(BackupRun))]
internal sealed partial class BackupJson : JsonSerializerContext;

/// <summary>Writes a zxid as the tools show it: 0x and hexadecimal digits.</summary>
internal sealed class ZxidJson : JsonConverter<Zxid>
{
    public override Zxid Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetString() is ['0', 'x', .. var digits]
            && long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value)
            ? new Zxid(value)
            : throw new JsonException("A backup's .json file has an invalid zxid: expected one such as 0x100000001");

    public override void Write(Utf8JsonWriter writer, Zxid value, JsonSerializerOptions options) => writer.WriteStringValue($"{value}");
}
