using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using Quoll.Protocol.Platform;

namespace Quoll.Extensions;

/// <summary>A file with the settings that were read last. It is private, because they may include passwords.</summary>
internal static class LastGoodCopy
{
    /// <summary>
    /// Precedes the key of an unreadable setting, whose null would otherwise override other sources in a release that
    /// takes it for a value. No znode's name has a slash.
    /// </summary>
    private const char Unreadable = '/';

    /// <summary>The key of the settings' path, including the chroot. A file without this key fits any path.</summary>
    private const string PathKey = "//path";

    /// <summary>
    /// Returns null if the file does not exist, is not readable, or has the settings of another path.
    /// </summary>
    public static Dictionary<string, string?>? TryRead(string file, string path, ILogger logger)
    {
        try
        {
            using var stream = File.OpenRead(file);
            var settings = JsonSerializer.Deserialize(stream, SettingsJson.Default.DictionaryStringString);
            if (settings?.Remove(PathKey, out var stored) == true && stored != path)
            {
                logger.CopyRefused(file, $"it has the settings of {stored}, and not of {path}.");
                return null;
            }

            return settings?.ToDictionary(
                each => each.Key.StartsWith(Unreadable) ? each.Key[1..] : each.Key,
                string? (each) => each.Value, StringComparer.OrdinalIgnoreCase);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    // Writes a temporary file first, so that a crash leaves the old copy intact.
    public static void Write(string file, string path, Dictionary<string, string?> settings)
    {
        var marked = settings.ToDictionary(
            each => each.Value is null ? Unreadable + each.Key : each.Key, each => each.Value);
        marked[PathKey] = path;
        var unfinished = file + ".tmp";
        using (var stream = PrivateFiles.Create(unfinished))
            JsonSerializer.Serialize(stream, marked, SettingsJson.Default.DictionaryStringString);
        SharedFiles.Replace(unfinished, file);
    }
}

[JsonSourceGenerationOptions(WriteIndented = true)]
[JsonSerializable(typeof(Dictionary<string, string?>))]
internal sealed partial class SettingsJson : JsonSerializerContext;
