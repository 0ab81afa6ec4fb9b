using System.Text.RegularExpressions;
using Quoll.Core.Quorum;
using Quoll.Server.Config;

namespace Quoll.Cli.Members;

/// <summary>The file of <c>reconfig -file</c>: Java properties, which may be a whole <c>zoo.cfg</c>.</summary>
internal static partial class MemberListFile
{
    private static readonly char[] AroundAddress = [' ', '\t', '\u00A0', ';', '|', ',', '"', '\'', '#'];

    /// <summary>Returns the servers, groups and weights of a file, each as <c>key=value</c>.</summary>
    /// <param name="name">The file's name, for messages.</param>
    /// <param name="content">Its content.</param>
    /// <param name="warn">Receives a warning for each ignored line that may be meant as a group or a weight.</param>
    /// <exception cref="UsageException">The file lists no server, or a server would be left out by mistake.</exception>
    public static string[] Parse(string name, byte[] content, Action<string> warn)
    {
        var file = ZooCfgFile.Parse(content);
        if (file.Faults is [var fault, ..])
            throw new UsageException($"{name}:{fault.Line}: {fault.Key}: {fault.Message}.");
        foreach (var (key, value, line) in file.Entries.Where(entry => !EnsembleLines.IsOne(entry.Key)))
        {
            // A server that the list lacks is removed from the ensemble.
            if (ServerKey().IsMatch(value) || (!IsSetting(key) && HasMemberAddress(value)))
            {
                throw new UsageException(
                    $"{name}:{line}: the value of '{key}' looks like a member's entry, so nothing was changed. "
                    + "Begin the entry on a line of its own with server.N=, group.N= or weight.N=, "
                    + "or disable it with #.");
            }

            if (!IsSetting(key) && GroupOrWeight().IsMatch($"{key}={value}"))
                warn($"{name}:{line}: the unknown key '{key}' is ignored. Did you mean group.N or weight.N?");
        }

        var entries = file.Entries.Where(entry => EnsembleLines.IsOne(entry.Key)).ToList();
        var servers = entries.FindAll(entry => entry.Key.StartsWith("server.", StringComparison.Ordinal));
        foreach (var (key, value, line) in servers)
        {
            if (servers.Find(first => first.Key == key).Value != value)
                throw new UsageException($"{name}:{line}: {key} is defined again: each server needs its own id.");
        }

        return servers.Count > 0
            ? [.. entries.Select(entry => $"{entry.Key}={entry.Value}")]
            : throw new UsageException($"{name} has no line server.N=...");
    }

    private static bool IsSetting(string key) => ConfigKeys.Find(ConfigKeys.Canonical(key)) is not null;

    // A time of day, as in the output of config -s, looks like host:port:port, but no host has only digits.
    private static bool HasMemberAddress(string value) => value.Split(AroundAddress)
        .Any(word => !word.Split(':')[0].All(char.IsAsciiDigit) && Member.Parse(0, word, out _) is not null);

    // An entry becomes a part of the previous value if that ends in a backslash, or lacks its line end.
    [GeneratedRegex(@"server\.\d+\s*[=:]\s*\S+:\d+:\d+")]
    private static partial Regex ServerKey();

    [GeneratedRegex(@"\d\s*=\d+(:\d+)*$")]
    private static partial Regex GroupOrWeight();
}
