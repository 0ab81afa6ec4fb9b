using System.Globalization;
using System.Text;
using Quoll.Core.Quorum;
using Quoll.Protocol.Platform;

namespace Quoll.Server.Config;

/// <summary>
/// The files that a change of the ensemble leaves beside the configuration, as Apache's server writes them: <c>zoo.cfg.dynamic.VERSION</c>
/// with the ensemble configuration, and a last line in <c>zoo.cfg</c> that names it. The server itself relies on its
/// copy in the data directory,
/// so that it also runs where this folder cannot be written. These files are for people, and for a return to Apache's server.
/// </summary>
internal sealed class MemberFiles(string configuration)
{
    private const int Kept = 3;
    private const string Suffix = ".dynamic.";

    /// <summary>Bytes stay as they are, whatever the file's encoding: only keys are looked at, and these are ASCII.</summary>
    private static readonly Encoding Bytes = Encoding.Latin1;

    /// <summary>Writes the list, and names its file in the configuration.</summary>
    /// <param name="list">The committed list.</param>
    /// <param name="self">This server; null if it is not in the list.</param>
    /// <exception cref="IOException">The folder cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    public void Save(EnsembleConfig list, Member? self)
    {
        var path = File.ResolveLinkTarget(configuration, returnFinalTarget: true)?.FullName ?? configuration;
        var listed = $"{configuration}{Suffix}{list.Version:x}";
        var lines = list.ToString().Split('\n').Where(line => !line.StartsWith("version=", StringComparison.Ordinal));
        Replace(listed, Encoding.UTF8.GetBytes(string.Join('\n', lines.Order(StringComparer.Ordinal))), modeOf: listed);
        var before = File.ReadAllBytes(path);
        var after = Edit(before, listed, self);
        if (!before.AsSpan().SequenceEqual(after))
        {
            if (NamesMembers(before))
                Replace(configuration + ".bak", before, modeOf: path);
            Replace(path, after, modeOf: path);
        }

        foreach (var old in Directory.GetFiles(Path.GetDirectoryName(configuration)!, Path.GetFileName(configuration) + Suffix + "*")
            .Select(file => (File: file, Version: VersionOf(file))).Where(old => old.Version is not null && old.File != listed)
            .OrderByDescending(old => old.Version).Skip(Kept - 1))
            File.Delete(old.File);
    }

    /// <summary>Returns a configuration without the keys that the list replaces. All other lines stay as they are.</summary>
    internal static byte[] Edit(byte[] configuration, string listed, Member? self)
    {
        var text = new StringBuilder();
        foreach (var line in LinesOf(Bytes.GetString(configuration)))
        {
            if (KeyOf(line) is not { } key || !IsReplaced(key, self))
                text.Append(line);
        }

        if (text.Length > 0 && text[^1] != '\n')
            text.Append('\n');
        var name = Bytes.GetString(Encoding.UTF8.GetBytes(listed.Replace(@"\", @"\\", StringComparison.Ordinal)));
        return Bytes.GetBytes(text.Append(CultureInfo.InvariantCulture, $"dynamicConfigFile={name}\n").ToString());
    }

    private static bool NamesMembers(byte[] configuration) =>
        LinesOf(Bytes.GetString(configuration)).Any(line => KeyOf(line) is { } key && EnsembleLines.IsOne(key));

    private static bool IsReplaced(string key, Member? self) => EnsembleLines.IsOne(key) || key is "dynamicConfigFile" or "peerType"
        || (self?.ClientPort is not null && key is "clientPort" or "clientPortAddress")
        || (self?.SecureClient is not null && key is "secureClientPort" or "secureClientPortAddress");

    private static string? KeyOf(string line) =>
        ZooCfgFile.Parse(Bytes.GetBytes(line)).Entries is [var entry] ? ConfigKeys.Canonical(entry.Key) : null;

    // With their ends. A line that ends with a backslash goes on in the next one.
    private static IEnumerable<string> LinesOf(string text)
    {
        var begin = 0;
        for (var at = 0; at < text.Length; at++)
        {
            if (text[at] != '\n' && at < text.Length - 1)
                continue;
            var line = text[begin..(at + 1)];
            if (line.TrimEnd('\r', '\n').EndsWith('\\') && !line.TrimStart().StartsWith('#') && at < text.Length - 1)
                continue;
            yield return line;
            begin = at + 1;
        }
    }

    /// <summary>Reads the version from the file's name, where Apache's servers write it: zoo.cfg.dynamic.100000000.</summary>
    public static long? VersionOf(string file) =>
        long.TryParse(Path.GetExtension(file).TrimStart('.'), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var version)
            ? version
            : null;

    // A configuration may have passwords, so no copy of it is readable by more users, even for a moment.
    private static void Replace(string path, byte[] bytes, string modeOf)
    {
        var temporary = path + ".tmp";
        using (var file = PrivateFiles.CreateLike(temporary, modeOf))
        {
            file.Write(bytes);
            FileSync.Sync(file);
        }

        SharedFiles.Replace(temporary, path);
    }
}
