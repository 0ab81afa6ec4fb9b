using System.Text.Json.Nodes;
using Quoll.Cli.Shell;

namespace Quoll.Cli.Members;

/// <summary><c>quoll status --can-stop</c>: whether the other voters that are in sync are a quorum.</summary>
internal static class StopCheck
{
    public static async Task RunAsync(Invocation invocation, long id)
    {
        var requests = new MemberRequests(invocation);
        var config = await requests.ReadConfigAsync(id);
        var members = await requests.States.FindAsync(config);
        long[] others = [.. config.Voters.Where(voter => voter != id).Order()];
        var lags = await requests.States.LagsAsync(
            others.Where(members.ContainsKey).Select(voter => members[voter].Asked.Server));
        var problems = others.Select(voter => (Voter: voter, Text: ProblemOf(voter)))
            .Where(problem => problem.Text is not null)
            .ToDictionary(problem => problem.Voter, problem => $"server {problem.Voter}: {problem.Text}");
        long[] left = [.. others.Except(problems.Keys)];
        var canStop = config.Verifier.IsQuorum(left);
        invocation.Show(
            () => string.Join('\n', problems.Values.Prepend(Verdict(id, left, canStop))),
            () => new JsonObject
            {
                ["id"] = id,
                ["canStop"] = canStop,
                ["problems"] = JsonAnswer.Array(problems.Values),
            });
        if (!canStop)
            invocation.ExitCode = ExitCode.Refused;

        string? ProblemOf(long voter) => members.GetValueOrDefault(voter) switch
        {
            null => "it does not serve at any address of --server",
            { Asked.Mode: "observer" } => "it still observes",

            // A follower applies transactions for a while after its disk has stopped taking them.
            { Answer.Trouble: { } trouble } => $"it {trouble}",
            var server => lags.GetValueOrDefault(server.Asked.Server),
        };
    }

    private static string Verdict(long id, long[] left, bool canStop)
    {
        var inSync = $"voters in sync without it: {(left.Length == 0 ? "none" : string.Join(", ", left))}";
        return canStop
            ? $"Server {id} can stop ({inSync})."
            : $"Do not stop server {id}: there would be no quorum ({inSync}).";
    }
}
