using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Quoll.Core.Quorum;
using Quoll.Protocol.Records;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Members;

/// <summary><c>quoll leader</c>: shows the leader, or moves the leadership to another server.</summary>
internal static class LeaderCommand
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    public static Command Create(ShellContext shell)
    {
        var wanted = ShellCommands.Last<long?>("id", "Id of the server that should become the leader.");
        const string Help = "Show the leader, or hand the leadership over to another server.\n"
            + "quoll leader 2 --server zk1:2181,zk2:2181,zk3:2181";
        return shell.Define("leader", Help, async invocation =>
        {
            var requests = new MemberRequests(invocation);
            var config = await requests.ReadConfigAsync(invocation.Get(wanted));
            var members = await requests.States.FindAsync(config);
            var leader = LeaderIn(members, config);
            if (invocation.Get(wanted) is { } next && next != leader)
            {
                var target = members.GetValueOrDefault(next)
                    ?? throw requests.Failure($"server {next} is not serving at any address in --server");
                if (target is { Serves: true, IsQuoll: false })
                {
                    throw requests.Failure(
                        $"server {next} runs Apache's server, which can become the leader only by an election");
                }

                await requests.RequestAsync(members[leader], MaintenanceAction.HandOver, next);
                var known = members.Where(member => member.Value.Answers).ToList();
                await UntilLeadsAsync(next, leader, async () =>
                {
                    var answers = await requests.States.AskAsync(known.Select(member => member.Value.Name));
                    return [.. known.Where((_, index) => answers[index].Leads).Select(member => member.Key)];
                }, invocation.Stop);
                leader = next;
            }

            var address = members[leader].Name;
            invocation.Show(
                () => $"Server {leader} leads, at {address}.",
                () => new JsonObject { ["id"] = leader, ["server"] = address });
        }, wanted);
    }

    internal static long LeaderIn(Dictionary<long, SurveyedServer> members, EnsembleConfig config) =>
        members.Where(member => member.Value.Leads).Select(member => member.Key).ToArray() switch
        {
            [var one] => one,
            [] when members.Count < config.Members.Count =>
                throw new ShellException("No reachable server is the leader. List all servers in --server."),
            [] when members.Values.Where(member => member.Contact != Contact.Answered).ToList() is [_, ..] silent =>
                throw new ShellException("No server that answers is the leader. "
                    + string.Join(' ', silent.Select(EnsembleState.SilenceOf))),
            [] when members.Values.Any(member => member.HasRole) =>
                throw new ShellException("The leadership has just changed. Try again."),
            [] => throw new ShellException("The ensemble has no leader."),
            var several => throw new ShellException($"Servers {string.Join(" and ", several)} both claim to lead."),
        };

    internal static async Task UntilLeadsAsync(long id, long former, Func<Task<long[]>> ask, CancellationToken stop)
    {
        var start = Stopwatch.GetTimestamp();
        while (await ask() is var leaders && !leaders.Contains(id))
        {
            if ((leaders is [var other] && other != former) || Stopwatch.GetElapsedTime(start) > Timeout)
            {
                var outcome = leaders is [var one] ? $"server {one} leads, not {id}" : $"server {id} does not lead";
                throw new ShellException($"The handover began, but {outcome}. The servers' logs say why.");
            }

            await Task.Delay(Pause, stop);
        }
    }
}
