using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Cli.Members;
using Quoll.Tools.StatusClient;

namespace Quoll.Cli.Shell;

/// <summary>Commands that show the state of the servers.</summary>
internal static class StatusCommands
{
    public static IEnumerable<Command> All(ShellContext shell) => [Status(shell), TopCommand.Create(shell), Sessions(shell)];

    private static Command Status(ShellContext shell)
    {
        var help = "Show the role and load of each server; the exit code is 1 if none serves.\nquoll status --server zk1:2181,zk2:2181";
        var canStop = ShellCommands.Value<long?>(
            "--can-stop", "Only check that there is a quorum without this server; the exit code is 1 if not.", "id");
        return shell.Define("status", help, async invocation =>
        {
            if (invocation.Get(canStop) is { } id)
            {
                await StopCheck.RunAsync(invocation, id);
                return;
            }

            var servers = await AskAllAsync(invocation);
            if (invocation.Format == OutputFormat.Text && await EnsembleHeadline.ReadAsync(invocation, servers) is { } headline)
                invocation.Console.Note(headline.Text);
            invocation.Show(() => Table(servers), () => JsonAnswer.Array(servers, ToJson));
            if (!servers.Any(server => server.Serves))
                invocation.ExitCode = ExitCode.Refused;
        }, canStop);
    }

    private static Command Sessions(ShellContext shell)
    {
        var help =
            "List the clients of each server, which needs cons in its 4lw.commands.whitelist.\nquoll sessions --server zk1:2181,zk2:2181";
        return shell.Define("sessions", help, async invocation =>
        {
            var clients = new List<ShellConnection>();
            foreach (var server in Servers(invocation))
                clients.AddRange(await ShellConnection.AskAsync(server, invocation));

            // Omit connections without a session, such as this command's own.
            clients.RemoveAll(client => client.Session.Length == 0);
            invocation.Show(() => Table(clients), () => JsonAnswer.Array(clients, ToJson));
        });
    }

    /// <summary>Returns the status of each server.</summary>
    public static Task<AskedServer[]> AskAllAsync(Invocation invocation) =>
        Task.WhenAll(Servers(invocation).Select(server => AskedServer.AskAsync(server, invocation.Tls, invocation.Stop)));

    public static JsonObject ToJson(AskedServer server)
    {
        var json = new JsonObject { ["server"] = server.Server, ["answers"] = server.Answers, ["mode"] = server.Mode };
        if (server.Why.Length > 0)
            json["why"] = server.Why;
        json["fields"] = JsonAnswer.Fields(server.Fields);
        return json;
    }

    public static JsonObject ToJson(ShellConnection client) => new()
    {
        ["server"] = client.Server,
        ["client"] = client.Address,
        ["fields"] = JsonAnswer.Fields(client.Fields),
    };

    /// <summary>The servers of <c>--server</c>, as host:port.</summary>
    public static IEnumerable<string> Servers(Invocation invocation)
    {
        var list = invocation.Shell.Settings.Client(invocation.Parsed).ConnectionString;
        return list.Split('/')[0].Split(',', StringSplitOptions.TrimEntries).Select(WithPort);
    }

    private static string WithPort(string server) =>
        server.LastIndexOf(':') > server.LastIndexOf(']') ? server : $"{server}:2181";

    private static string Table(IEnumerable<AskedServer> servers)
    {
        string[] heads = ["server", "mode", "version", " latency min/avg/max", " connections", " outstanding", " znodes", " zxid"];
        return string.Join('\n', TextTable.Write(heads, servers.Select(server => new[]
        {
            server.Server, server.Why.Length > 0 ? $"{server.Mode}: {server.Why}" : server.Mode, server.Version,
            server.Field("Latency min/avg/max"), server.Field("Connections"),
            server.Field("Outstanding"), server.Field("Node count"), server.Field("Zxid"),
        })));
    }

    private static string Table(IEnumerable<ShellConnection> clients)
    {
        string[] heads =
            ["session", "client", "server", " timeout", " connected", " received", " queued", " latency min/avg/max", "last request"];
        return string.Join('\n', TextTable.Write(heads, clients.Select(client => new[]
        {
            client.Session, client.Address, client.Server, client.Field("to"), TopView.Duration(client.Age(DateTimeOffset.UtcNow)),
            client.Field("recved"), client.Field("queued"),
            $"{client.Field("minlat")}/{client.Field("avglat")}/{client.Field("maxlat")}", client.Field("lop"),
        })));
    }
}
