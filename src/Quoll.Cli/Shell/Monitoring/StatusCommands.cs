using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Cli.Members;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Shell;

/// <summary>Commands that show the state of the servers.</summary>
internal static class StatusCommands
{
    public static IEnumerable<Command> All(ShellContext shell) =>
        [Status(shell), TopCommand.Create(shell), SessionsCommand.Create(shell)];

    private static Command Status(ShellContext shell)
    {
        var help =
            "Show the quorum, and the role and load of each member; the exit code is 1 if none of the servers in "
            + "--server is serving clients.\n"
            + "quoll status --server zk1:2181";
        var all = ViewLine.All();
        var canStop = ShellCommands.Value<long?>(
            "--can-stop", "Only check that stopping the given server would leave a quorum; exit with 1 if not.", "id");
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

    private static async Task<AskedServer[]> ShowEnsembleAsync(Invocation invocation, bool showsAll)
    {
        await using var survey = new ShellSurvey(invocation);
        var state = await survey.RunAsync(Servers(invocation));
        AskedServer[] named = [.. state.Servers.Where(server => server.IsNamed).Select(server => server.Asked)];
        if (invocation.Format == OutputFormat.Json)
        {
            invocation.Console.Line(JsonAnswer.Write(JsonAnswer.Array(state.Servers, ToJson)));
            return named;
        }

        var table = showsAll ? Table(state.Servers, invocation.Console) : TableForScripts(state.Servers);
        var rows = table.Select((line, place) => new ViewLine(line, showsAll || place <= named.Length));
        var notes = survey.NotesOn(state).Concat(showsAll ? TopView.Footnotes(state) : []);
        ViewLine.Write([new(state.Headline.Text), .. rows, .. notes.Select(ViewLine.Remark)], invocation.Console);
        return named;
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
        ["user"] = client.User,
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

        // A pipe always gets the same narrow columns, which usually fit into 80.
        return console.IsTerminal
            ? TextTable.Write(heads, rows, TextTable.RoomOf(console), " queued", " znodes", " latency", " clients")
            : TextTable.Write(heads, rows, room: 0, " queued");
    }

    // Scripts rely on these heads, and on the values as srvr has them.
    private static IEnumerable<string> TableForScripts(IEnumerable<SurveyedServer> servers) => TextTable.Write(
        ["server", "mode", "version", " latency min/avg/max", " connections", " outstanding", " znodes", " zxid"],
        from server in servers
        let asked = server.Asked
        let mode = asked.Why.Length > 0 ? $"{asked.Mode}: {asked.Why}" : asked.Mode
        select new[]
        {
            asked.Server, server.IsNamed ? mode : TopView.RoleOf(server), server.Answer.Program,
            asked.Field("Latency min/avg/max"), asked.Field("Connections"), asked.Field("Outstanding"),
            asked.Field("Node count"), asked.Field("Zxid"),
        });
}
