using System.Text.Json.Nodes;
using Quoll.Core.Quorum;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Members;

/// <summary><c>quoll status --can-stop</c>: whether the other voters can serve without a server.</summary>
/// <param name="CanStop">True if they can.</param>
/// <param name="InSync">The other voters that are healthy and in sync.</param>
/// <param name="Problems">Why the rest do not count, and which links are broken.</param>
internal sealed record StopCheck(bool CanStop, IReadOnlyList<long> InSync, IReadOnlyList<string> Problems)
{
    public static async Task RunAsync(Invocation invocation, long id)
    {
        var requests = new MemberRequests(invocation);
        var config = await requests.ReadConfigAsync(id);
        var members = await requests.States.FindAsync(config);
        var lags = await requests.States.LagsAsync(
            OthersOf(id, config).Where(members.ContainsKey).Select(voter => members[voter].Name));
        var check = Of(id, config, members, lags);
        string[] warnings = check.CanStop && RoomShortage.Of(id, config, members)?.Finding is { } shortage
            ? [$"{shortage.What} {shortage.Advice}"]
            : [];
        invocation.Show(
            () => string.Join('\n', check.Problems.Prepend(check.Verdict(id))),
            () => new JsonObject
            {
                ["id"] = id,
                ["canStop"] = check.CanStop,
                ["problems"] = JsonAnswer.Array(check.Problems),
                ["warnings"] = JsonAnswer.Array(warnings),
            });

        // A warning keeps the exit code: a script that waits for 0 would otherwise wait for ever.
        foreach (var warning in warnings)
            invocation.Console.Note($"Warning: {warning}");
        if (!check.CanStop)
            invocation.ExitCode = ExitCode.Refused;
    }

    /// <param name="id">The server that is to stop.</param>
    /// <param name="config">The ensemble configuration.</param>
    /// <param name="members">The members that could be asked.</param>
    /// <param name="lags">Why servers are not in sync, by their addresses.</param>
    public static StopCheck Of(
        long id, EnsembleConfig config, IReadOnlyDictionary<long, SurveyedServer> members,
        IReadOnlyDictionary<string, string> lags)
    {
        var others = OthersOf(id, config);
        var left = Array.FindAll(others, voter => ProblemOf(voter) is null);
        var links = SurveyedServer.LinksOf(members.Values);
        string[] problems =
        [
            .. others.Except(left).Select(voter => $"server {voter}: {ProblemOf(voter)}"),
            .. links.BrokenAmong(left).Select(link => link.ToString()),
        ];
        return new StopCheck(new VoterTally(config, left, links).CanStop(id), left, problems);

        string? ProblemOf(long voter) => members.GetValueOrDefault(voter) switch
        {
            null => "it is not serving at any address in --server",
            { Role: ServerRole.Observer } => "it is still an observer",

            // A follower applies transactions for a while after its disk has stopped taking them.
            { Fault: { } fault } => $"it {fault.Summary}",
            var server => lags.GetValueOrDefault(server.Name),
        };
    }

    private static long[] OthersOf(long id, EnsembleConfig config) =>
        [.. config.Voters.Where(voter => voter != id).Order()];

    private string Verdict(long id)
    {
        var inSync = $"voters in sync without it: {(InSync.Count == 0 ? "none" : string.Join(", ", InSync))}";
        return CanStop
            ? $"Server {id} can stop ({inSync})."
            : $"Do not stop server {id}: there would be no quorum ({inSync}).";
    }
}
