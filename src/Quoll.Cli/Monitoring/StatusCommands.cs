using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Cli.Members;
using Quoll.Tools.Survey;

namespace Quoll.Cli;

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
    private static async Task<SurveyedServer[]> ShowNamedAsync(Invocation invocation)
    {
        var named = await ShellSurvey.AskAsync(invocation, invocation.Servers);
        invocation.Console.Line(JsonAnswer.Write(JsonAnswer.Array(named, StateToJson)));
        return named;
    }

    private static async Task<SurveyedServer[]> ShowEnsembleAsync(Invocation invocation, bool showsAll)
    {
        await using var survey = new ShellSurvey(invocation);
        var state = await survey.RunAsync();
        SurveyedServer[] named = [.. state.Servers.Where(server => server.IsNamed)];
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
        var json = StateToJson(server);
        json["id"] = server.Id;
        json["role"] = TopView.RoleOf(server);
        json["version"] = server.Program;
        json["memoryBytes"] = server.Load.MemoryBytes;
        json["watches"] = server.Load.Watches;
        return json;
    }

    public static JsonObject StateToJson(SurveyedServer server)
    {
        var json = new JsonObject { ["server"] = server.Name, ["answers"] = server.Answers, ["mode"] = server.Mode };
        if (!server.Answers)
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

    private static IEnumerable<string> Table(IEnumerable<SurveyedServer> servers, ShellConsole console)
    {
        string[] heads = ["server", "role", "version", " latency", " clients", " queued", " znodes", " zxid"];
        var rows = servers.Select(server => new[]
        {
            server.Name, TopView.RoleOf(server), server.Program, TopView.LatencyOf(server),
            server.Field("Connections"), $"{server.Load.Outstanding}", $"{server.Load.Znodes}",
            server.Load.Zxid ?? "",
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
        let mode = server.Answers ? server.Mode : $"{server.Mode}: {server.Why}"
        select new[]
        {
            server.Name, server.IsNamed ? mode : TopView.RoleOf(server), server.Program,
            server.Field("Latency min/avg/max"), server.Field("Connections"), server.Field("Outstanding"),
            server.Field("Node count"), server.Field("Zxid"),
        });
}
