using Quoll.Core.Quorum;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Members;

/// <summary>Replaces the program of each server, on the same machines and files. The operator restarts one server at a time.</summary>
/// <param name="guide">Waits for the restarts.</param>
/// <param name="toQuoll">From Apache's servers to Quoll's, and not back.</param>
internal sealed class ProgramExchange(RestartGuide guide, bool toQuoll)
{
    private string Name => toQuoll ? "Quoll" : "Apache ZooKeeper";

    public async Task RunAsync(EnsembleConfig config)
    {
        var servers = await guide.RequireWholeAsync(config);
        while (await LeftAsync(servers) is [var next, ..] left)
        {
            await guide.RequireOthersHealthyAsync(next.Name, config);
            var program = next.IsQuoll ? "Quoll" : next.Program;
            guide.Say($"{servers.Length - left.Count + 1} of {servers.Length}: stop {next.Name} "
                + $"({next.Mode}, {program}). "
                + (next.IsQuoll ? "Use SIGTERM, so that it answers its clients and hands over any leadership. " : "")
                + $"Then start {Name} on the same files, as the same user:\n"
                + (toQuoll ? "  quoll serve /etc/zookeeper/conf/zoo.cfg" : "  zkServer.sh start /etc/zookeeper/conf/zoo.cfg"));
            await guide.AwaitRestartAsync(
                next.Name, servers, answer => Task.FromResult<bool?>(answer.IsQuoll == toQuoll));
            guide.Say($"{next.Name} now runs {Name}. All servers are in sync.");
        }

        guide.Say($"All {servers.Length} servers run {Name}.");
    }

    // The servers that still run the other program. The leader is the last, so that there is only one election.
    private async Task<List<SurveyedServer>> LeftAsync(string[] servers)
    {
        // A server that is late, or in an election, names no program.
        var answers = await guide.RequireAnswersAsync(servers);
        return [.. answers.Where(server => server.IsQuoll != toQuoll).OrderBy(server => server.Leads)];
    }
}
