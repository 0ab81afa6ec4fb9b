using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Cli.Members;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Shell;

/// <summary>Commands that show the state of the servers.</summary>
internal static class StatusCommands
{
    public static IEnumerable<Command> All(ShellContext shell) => [Status(shell), TopCommand.Create(shell), Sessions(shell)];

    private static Command Status(ShellContext shell)
    {
        var help = "Show the quorum, and the role and load of each member; the exit code is 1 if no server of --server "
            + "serves.\nquoll status --server zk1:2181";
        var all = new Option<bool>("--all") { Description = "In a pipe or as JSON: also the members not in --server." };
        var canStop = ShellCommands.Value<long?>(
            "--can-stop", "Only check that there is a quorum without this server; the exit code is 1 if not.", "id");
        return shell.Define("status", help, async invocation =>
        {
            if (invocation.Get(canStop) is { } id)
            {
                await StopCheck.RunAsync(invocation, id);
                return;
            }

            var named = invocation.Format == OutputFormat.Json && !invocation.Get(all)
                ? await ShowNamedAsync(invocation)
                : await ShowEnsembleAsync(invocation, invocation.Get(all) || invocation.Console.IsTerminal);
            if (!named.Any(server => server.Serves))
                invocation.ExitCode = ExitCode.Refused;
        }, canStop, all);
    }

    // Probes use this, and must not wait for other members.
    private static async Task<AskedServer[]> ShowNamedAsync(Invocation invocation)
    {
        var named = await new MemberStates(invocation).AskAsync(Servers(invocation));
        invocation.Console.Line(JsonAnswer.Write(JsonAnswer.Array(named, ToJson)));
        return named;
    }

    // A script that looks for "leader" means the servers that it has named. So the others are remarks for it.
    private static async Task<AskedServer[]> ShowEnsembleAsync(Invocation invocation, bool showsAll)
    {
        await using var survey = new ShellSurvey(invocation);
        var state = await survey.RunAsync(Servers(invocation));
        AskedServer[] named = [.. state.Servers.Where(server => server.IsNamed).Select(server => server.Asked)];
        var table = Table(state.Servers, invocation.Console).ToList();
        var results = showsAll ? table.Count : named.Length + 1;
        if (invocation.Format == OutputFormat.Text)
            invocation.Console.Note(state.Headline.Text);
        invocation.Show(() => string.Join('\n', table.Take(results)), () => JsonAnswer.Array(state.Servers, ToJson));
        var notes = survey.NotesOn(state).Concat(TopView.Footnotes(state));
        foreach (var line in invocation.Format == OutputFormat.Text ? table.Skip(results).Concat(notes) : [])
            invocation.Console.Note(line);
        return named;
    }

    private static Command Sessions(ShellContext shell)
    {
        var help = "List the clients of the servers in --server.\nquoll sessions --server zk1:2181,zk2:2181";
        return shell.Define("sessions", help, async invocation =>
        {
            await using var survey = new ShellSurvey(invocation);
            var clients = new List<ShellConnection>();
            foreach (var server in await new MemberStates(invocation).AskAsync(Servers(invocation)))
            {
                var (found, _, refusal) = await ShellConnection.AskAsync(server, "", survey.Questions, invocation);
                var reasons = survey.Failures.Values.Prepend(refusal);
                clients.AddRange(refusal is null ? found : throw new ShellException(string.Join('\n', reasons)));
            }

            invocation.Show(() => Table(clients, invocation.Console), () => JsonAnswer.Array(clients, ToJson));
        });
    }

    public static JsonObject ToJson(SurveyedServer server)
    {
        var (json, answer) = (ToJson(server.Asked), server.Answer);
        json["id"] = answer.Id;
        json["role"] = TopView.RoleOf(server);
        json["version"] = answer.Program;
        json["memoryBytes"] = answer.MemoryBytes;
        json["watches"] = answer.Watches;
        return json;
    }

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

    private static IEnumerable<string> Table(IEnumerable<SurveyedServer> servers, ShellConsole console)
    {
        string[] heads = ["server", "role", "version", " latency", " clients", " queued", " znodes", " zxid"];
        var rows = servers.Select(server => new[]
        {
            server.Answer.Name, TopView.RoleOf(server), server.Answer.Program, TopView.LatencyOf(server),
            server.Asked.Field("Connections"), $"{server.Answer.Outstanding}", $"{server.Answer.Znodes}",
            server.Answer.Zxid ?? "",
        });
        return console.IsTerminal
            ? TextTable.Write(heads, rows, TextTable.RoomOf(console), " queued", " znodes", " latency", " clients")
            : TextTable.Write(heads, rows, TextTable.UsualWidth);
    }

    private static string Table(IEnumerable<ShellConnection> clients, ShellConsole console)
    {
        string[] heads =
            ["session", "client", "server", " timeout", " connected", " received", " queued", " latency min/avg/max", "last request"];
        return string.Join('\n', TextTable.Write(heads, clients.Select(client => new[]
        {
            client.Session, client.Address, client.Server, client.Field("to"), TopView.Duration(client.Age(DateTimeOffset.UtcNow)),
            client.Field("recved"), client.Field("queued"),
            $"{client.Field("minlat")}/{client.Field("avglat")}/{client.Field("maxlat")}", client.Field("lop"),
        }), TextTable.RoomOf(console), " latency min/avg/max", " queued", " timeout", "last request", " connected"));
    }
}
