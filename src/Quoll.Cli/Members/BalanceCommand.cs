using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Members;

/// <summary>
/// <c>quoll balance</c>: closes connections of the server that has most, a few at a time, until the numbers are about
/// even. Each client chooses its next server itself.
/// </summary>
internal static class BalanceCommand
{
    /// <summary>The command gives up when so many clients in a row have not gone to a server with fewer.</summary>
    private const int MaxClosedInVain = 10;

    /// <summary>The command waits for so many rounds until the clients of closed connections are back.</summary>
    private const int MaxRoundsAway = 5;

    /// <summary>Java's client waits for up to a second before it reconnects.</summary>
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1);

    public static Command Create(ShellContext shell)
    {
        var rate = ShellCommands.Number("--rate", "Number of connections to close per second.", 5);
        const string Help =
            "Spread clients evenly over the servers in --server by closing connections, idle ones first.\n"
            + "quoll balance --server zk1:2181,zk2:2181,zk3:2181";
        return shell.Define("balance", Help, invocation => RunAsync(invocation, invocation.Get(rate)), rate);
    }

    private static async Task RunAsync(Invocation invocation, int rate)
    {
        if (rate < 1)
            throw new UsageException("--rate must be at least 1.");
        var requests = new MemberRequests(invocation);
        var names = await DistinctServersAsync(invocation, requests);
        var servers = await AskAsync(requests, names);
        for (var (least, inVain) = (Lack(servers), 0); !AreEven(servers) && inVain < MaxClosedInVain;)
        {
            var fullest = servers.MaxBy(ClientsOf)!;
            invocation.Console.Progress($"connections: {Numbers(servers)}; {requests.Closed} closed so far");
            var count = Math.Min(rate, ClientsOf(fullest) - FairShare(servers));
            var before = requests.Closed;
            await requests.RequestAsync(fullest, MaintenanceAction.Shed, count);
            if (requests.Closed == before)
            {
                throw requests.Failure(
                    $"no session on {fullest.Name} can move to another server (local sessions never can)");
            }

            servers = await UntilBackAsync(invocation, requests, servers);
            inVain = Lack(servers) < least ? 0 : inVain + count;
            least = Math.Min(least, Lack(servers));
        }

        var closed = requests.Closed;
        invocation.Console.Progress(null);
        invocation.Show(() =>
            $"Closed {Plural.Of(closed, "connection")}. Connections now: {Numbers(servers)}.",
            () => ToJson(closed, servers));
        if (!AreEven(servers))
            throw new ShellException("Could not balance the connections. "
                + "Check that the clients' connection strings list all servers.");
    }

    // One server may have several names.
    private static async Task<string[]> DistinctServersAsync(Invocation invocation, MemberRequests requests)
    {
        var names = new Dictionary<long, string>();
        foreach (var server in await AskAsync(requests, invocation.Servers))
            names.TryAdd(await requests.ShortIdOfAsync(server), server.Name);
        return names.Count >= 2
            ? [.. names.Values]
            : throw new UsageException("Name at least two servers in --server: those that your clients use.");
    }

    // Closing more connections would harm more clients, if they cannot reconnect.
    private static async Task<SurveyedServer[]> UntilBackAsync(
        Invocation invocation, MemberRequests requests, SurveyedServer[] before)
    {
        for (var round = 1; ; round++)
        {
            await Task.Delay(Round, invocation.Stop);
            var servers = await AskAsync(requests, before.Select(server => server.Name));
            var missing = before.Sum(ClientsOf) - servers.Sum(ClientsOf);
            if (missing <= 0)
                return servers;
            if (round == MaxRoundsAway)
            {
                throw requests.Failure(
                    $"{Plural.Of(missing, "client")} did not reconnect to these servers ({Numbers(servers)}). If "
                    + "those clients have exited or moved to other servers, run the command again");
            }
        }
    }

    private static async Task<SurveyedServer[]> AskAsync(MemberRequests requests, IEnumerable<string> names)
    {
        var servers = await requests.States.AskAsync(names);
        return servers.Select(EnsembleCheck.ProblemOf).OfType<string>().FirstOrDefault() is { } problem
            ? throw requests.Failure(problem)
            : servers;
    }

    // The connection that asks counts, too.
    private static int ClientsOf(SurveyedServer server) =>
        int.TryParse(server.Field("Connections"), CultureInfo.InvariantCulture, out var count)
            ? Math.Max(count - 1, 0)
            : throw new ShellException($"Stopped: {server.Name} does not report its connections.");

    private static int FairShare(SurveyedServer[] servers) => (int)Math.Ceiling(servers.Average(ClientsOf));

    private static bool AreEven(SurveyedServer[] servers) =>
        servers.Max(ClientsOf) <= Math.Ceiling(servers.Average(ClientsOf) * 1.1);

    private static int Lack(SurveyedServer[] servers) =>
        servers.Sum(server => Math.Max(FairShare(servers) - ClientsOf(server), 0));

    private static string Numbers(SurveyedServer[] servers) =>
        string.Join(", ", servers.Select(server => $"{server.Name} has {ClientsOf(server)}"));

    private static JsonObject ToJson(int closed, SurveyedServer[] servers) => new()
    {
        ["closed"] = closed,
        ["servers"] = JsonAnswer.Array(
            servers, server => new JsonObject { ["server"] = server.Name, ["connections"] = ClientsOf(server) }),
    };
}
