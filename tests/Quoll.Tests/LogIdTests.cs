using System.Text.RegularExpressions;

namespace Quoll.Tests;

/// <summary>Operators filter the server's log by the ids of its messages.</summary>
public sealed partial class LogIdTests
{
    /// <summary>The two kinds of a conflict between histories.</summary>
    private const string Shared = "402";

    [Fact]
    public void No_two_messages_of_the_server_have_one_id()
    {
        var ids = Directory.EnumerateFiles(
            Path.Combine(Repository.Root, "src", "Quoll.Server"), "*.cs", SearchOption.AllDirectories)
            .SelectMany(file => Id().Matches(File.ReadAllText(file)))
            .Select(match => match.Groups["id"].Value)
            .ToList();

        Assert.Contains(Shared, ids);
        Assert.Empty(ids.CountBy(id => id).Where(id => id.Value > 1).Select(id => id.Key).Except([Shared]));
    }

    [GeneratedRegex(@"(LoggerMessage|new)\(\s*(?<id>\d+), (LogLevel\.|Debug|Information|Warning|Error)")]
    private static partial Regex Id();
}
