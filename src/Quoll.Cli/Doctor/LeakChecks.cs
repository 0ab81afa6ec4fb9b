using Quoll.Admin.Shapes;
using Quoll.Tools.Findings;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Doctor;

/// <summary>Looks for leaked watches and children. A large application may need that many, so it only warns.</summary>
internal static class LeakChecks
{
    private const int ManyOfClient = 100_000;
    private const int ManyOfServer = 1_000_000;
    private const int MaxNamed = 3;

    /// <summary>A fifth of these rows can be silent clients, which come first in every order.</summary>
    private const string MostWatches = "cons?sort=watches&limit=10";

    public static async Task<List<Finding>> RunAsync(
        ServerQuestions questions, IReadOnlyList<SurveyedServer> servers, CancellationToken stop)
    {
        List<Finding> findings = [.. OfHiddenLists(servers)];
        foreach (var server in servers.Where(server => server is { HasRole: true, Load.Watches: >= ManyOfClient }))
        {
            var (listed, _) = await questions.ViewAsync(server, MostWatches, PeerJson.Default.ConnectionLines, stop);
            findings.AddRange(OfWatches(server, listed?.Lines));
        }

        return findings;
    }

    /// <param name="server">The server.</param>
    /// <param name="lines">Its clients with most watches, as in <c>cons</c>; null if it does not list them.</param>
    public static IEnumerable<Finding> OfWatches(SurveyedServer server, IEnumerable<string>? lines)
    {
        if (lines is null)
            return OfUnlistedWatches(server);
        return lines.SelectMany(line => ShellConnection.Parse(server.Name, line))
            .Where(client => client.Watches >= ManyOfClient).OrderByDescending(client => client.Watches).Take(MaxNamed)
            .Select(client => Finding.Warn(FindingKind.ManyWatches,
                $"{server.Name}: the client {client.Address} (session {client.Session}) has {client.Watches} watches.",
                "If it leaks them, restart it, or end its session with quoll sessions --end."));
    }

    // Many clients with a few watches each are usual. If even their average is high, one of them has too many.
    private static Finding[] OfUnlistedWatches(SurveyedServer server)
    {
        var (watches, connections) = (server.Load.Watches, server.Load.Connections);
        if (!(watches >= ManyOfServer || watches >= ManyOfClient * connections))
            return [];
        var what = $"{server.Name} has {watches} watches for {connections} connections, so a client may leak them.";
        var advice = server.IsQuoll
            ? "To see which client, run doctor as the superuser."
            : "Apache's server lists them by session with the four-letter word wchc, which can pause the server.";
        return [Finding.Warn(FindingKind.ManyWatches, what, advice)];
    }

    // A server that sends its own report has these findings in it, with the paths that the caller may see.
    private static Finding[] OfHiddenLists(IReadOnlyList<SurveyedServer> servers)
    {
        var reporting = servers.Where(server => server.Numbers?["zk_oversized_child_lists"] > 0).ToList();
        if (reporting.Count == 0 || reporting.Exists(server => server.Report is not null))
            return [];
        return
        [
            Finding.Warn(FindingKind.ManyChildren,
                "A znode has so many children that Java's client cannot read their list by default.",
                "To see its path, run doctor as the superuser."),
        ];
    }
}
