using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Quoll.Cli.Shell;
using Quoll.Protocol.Records;
using Quoll.Tools.StatusClient;

namespace Quoll.Cli.Members;

/// <summary>
/// <c>quoll balance</c>: closes connections of the server that has most, a few at a time, until the numbers are about
/// even. Each client chooses its next server itself.
/// </summary>
internal static class BalanceCommand
{
    /// <summary>The command gives up after so many rounds in which no client has gone to a server with fewer.</summary>
    private const int MaxRoundsInVain = 6;

    /// <summary>Java's client waits for up to a second before it reconnects.</summary>
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1);

    public static Command Create(ShellContext shell)
    {
        var rate = ShellCommands.Number("--rate", "Connections to close in a second.", 5);
        const string Help = "Even out the clients of these servers, by closing idle connections first.\n"
            + "quoll balance --server zk1:2181,zk2:2181,zk3:2181";
        return shell.Define("balance", Help, invocation => RunAsync(invocation, invocation.Get(rate)), rate);
    }

    private static async Task RunAsync(Invocation invocation, int rate)
    {
        if (rate < 1)
            throw new UsageException("--rate must be at least 1.");
        if (StatusCommands.Servers(invocation).Distinct().Count() < 2)
            throw new UsageException("Name at least two servers in --server: those that your clients use.");
        var requests = new MemberRequests(invocation);
        var servers = await AskAsync(invocation);
        var (closed, inVain, average) = (0, 0, servers.Average(ClientsOf));
        var (fair, tolerated) = ((int)Math.Ceiling(average), (int)Math.Ceiling(average * 1.1));
        for (var least = Lack(servers, fair); servers.Max(ClientsOf) > tolerated && inVain < MaxRoundsInVain;)
        {
            var fullest = servers.MaxBy(ClientsOf)!;
            invocation.Console.Progress($"{Numbers(servers)}; closed {closed}");
            var count = Math.Min(rate, ClientsOf(fullest) - fair);
            closed += await requests.RequestAsync(fullest, MaintenanceAction.Shed, count);
            await Task.Delay(Round, invocation.Stop);
            servers = await AskAsync(invocation);
            inVain = Lack(servers, fair) < least ? 0 : inVain + 1;
            least = Math.Min(least, Lack(servers, fair));
        }

        invocation.Console.Progress(null);
        invocation.Show(() => $"Closed {closed} connections. {Numbers(servers)}.", () => ToJson(closed, servers));
        if (servers.Max(ClientsOf) > tolerated)
        {
            throw new ShellException(
                "The clients do not spread evenly. Their connection strings may lack a server, "
                + "or their sessions are local.");
        }
    }

    private static async Task<AskedServer[]> AskAsync(Invocation invocation)
    {
        var servers = await StatusCommands.AskAllAsync(invocation);
        return servers.Select(EnsembleCheck.ProblemOf).OfType<string>().FirstOrDefault() is { } problem
            ? throw new ShellException($"Stopped: {problem}.")
            : servers;
    }

    // The connection that asks counts, too.
    private static int ClientsOf(AskedServer server) =>
        int.TryParse(server.Field("Connections"), CultureInfo.InvariantCulture, out var count)
            ? Math.Max(count - 1, 0)
            : throw new ShellException($"Stopped: {server.Server} does not report its connections.");

    private static int Lack(AskedServer[] servers, int fair) =>
        servers.Sum(server => Math.Max(fair - ClientsOf(server), 0));

    private static string Numbers(AskedServer[] servers) =>
        string.Join(", ", servers.Select(server => $"{server.Server} has {ClientsOf(server)}"));

    private static JsonObject ToJson(int closed, AskedServer[] servers) => new()
    {
        ["closed"] = closed,
        ["servers"] = JsonAnswer.Array(
            servers, server => new JsonObject { ["server"] = server.Server, ["connections"] = ClientsOf(server) }),
    };
}
