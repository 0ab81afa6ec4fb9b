using Quoll.Core.Quorum;

namespace Quoll.Tests.Core.Zab;

/// <summary>Lines for a <c>reconfig</c> of a <see cref="SteppedEnsemble"/>.</summary>
internal static class ServerLines
{
    public static string Line(long id, string role = "participant") => $"server.{id}=host{id}:2888:3888:{role};2181";

    /// <summary>The list of these servers. Those in parentheses are observers.</summary>
    public static EnsembleConfig ConfigOf(IEnumerable<string> servers) => EnsembleConfig.Parse(string.Join(
        '\n', servers.Select(word => $"server.{word.Trim('(', ')')}=host{word.Trim('(', ')')}:2888:3888"
            + $":{(word[0] == '(' ? "observer" : "participant")};2181")))!;
}
