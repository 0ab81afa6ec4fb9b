namespace Quoll.Core.Quorum;

/// <summary>
/// Writes and reads the lines that Quoll adds to an ensemble configuration. Apache's servers take them for comments.
/// </summary>
internal static class ConfigMarkers
{
    /// <summary>In votes: a server that votes only in the sender's next list.</summary>
    public const string NewVoter = "#next ";

    /// <summary>In votes: the sender's leader, if the sender's list lacks it.</summary>
    public const string Leader = "#leader ";

    /// <summary>In <c>quoll.members.next</c>: the list in the log that a leader's list has displaced.</summary>
    public const string Displaced = "#was ";

    /// <summary>Returns the lines, each after a line end and the marker.</summary>
    public static string Marked(string marker, IEnumerable<string> lines) => string.Concat(lines.Select(line => $"\n{marker}{line}"));

    public static string Marked(string marker, IEnumerable<Member> members) =>
        Marked(marker, members.Select(member => $"server.{member.Id}={member}"));

    /// <summary>The list in the lines with this marker; null if there is none.</summary>
    public static EnsembleConfig? Read(string marker, string text)
    {
        var lines = text.Split('\n').Where(line => line.StartsWith(marker, StringComparison.Ordinal));
        return EnsembleConfig.Parse(string.Join('\n', lines.Select(line => line[marker.Length..])));
    }
}
