using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Quoll.Admin.Shapes;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Cli;

/// <summary><c>top</c>: shows all servers and their busiest clients, and updates the view regularly.</summary>
internal static class TopCommand
{
    private const string OtherScreen = "\e[?1049h\e[?25l";
    private const string BackAgain = "\e[?25h\e[?1049l";

    public static Command Create(ShellContext shell)
    {
        var every = ShellCommands.Time("--every", "Time between two updates.");
        every.DefaultValueFactory = _ => TimeSpan.FromSeconds(2);
        var count = ShellCommands.Value<int?>("--count", "Exit after this many updates.", "updates", "-n");
        var all = ViewLine.All();
        var sort = ShellCommands.Value<string>("--sort", "Column to sort the clients by.", "requests|watches");
        sort.AcceptOnlyFromAmong("requests", "watches");
        var help = "Show the servers, and the busiest clients, operations and paths; q quits.\n"
            + "quoll top --server zk1:2181\nquoll top -n 1 --sort watches";
        return shell.Define("top", help, StreamedOutput.Of(async invocation =>
        {
            var period = TimeSpan.FromSeconds(Math.Clamp(invocation.Get(every)!.Value.TotalSeconds, 0.1, 3600));
            var updates = invocation.Get(count) ?? int.MaxValue;
            await using var survey = new ShellSurvey(invocation, isHurried: updates == int.MaxValue);
            if (invocation.Console.IsTerminal && invocation.Format == OutputFormat.Text && updates > 1)
                await ShowAsync(invocation, TakeAsync, period, updates);
            else
                await WriteAsync(invocation, TakeAsync, period, updates, invocation.Get(all));

            async Task<TopSample> TakeAsync()
            {
                var sample = await TopSample.TakeAsync(survey, invocation, invocation.Get(sort) ?? "requests");
                var isEmpty = sample.State.Servers.All(server => server.Role == ServerRole.Silent);
                invocation.ExitCode = isEmpty ? ExitCode.Refused : ExitCode.Clean;
                return sample;
            }
        }), every, count, sort, all);
    }

    // For a file, a pipe or a single view: writes one view after the other.
    private static async Task WriteAsync(
        Invocation invocation, Func<Task<TopSample>> take, TimeSpan period, int count, bool showsAll)
    {
        TopSample? before = null;
        for (var look = 0; look < count; look++)
        {
            if (look > 0)
                await Task.Delay(period, invocation.Stop);
            var now = await take();
            var view = new TopView(before, now, isColoured: false, TextTable.RoomOf(invocation.Console))
            {
                IsForScripts = !showsAll && !invocation.Console.IsTerminal,
                PutsUsersLast = !invocation.Console.IsTerminal,
            };
            var rows = invocation.Console.IsTerminal ? Math.Max(Console.WindowHeight - 2, 22) : int.MaxValue;
            if (invocation.Format == OutputFormat.Json)
                invocation.Console.Line(JsonAnswer.Write(ToJson(before, now, showsAll)));
            else
                ViewLine.Write([.. view.Draw(rows), new("", IsResult: true)], invocation.Console);
            invocation.Console.Flush();
            before = now;
        }
    }

    // Uses the terminal's alternate screen, so that the previous text reappears at the end.
    private static async Task ShowAsync(Invocation invocation, Func<Task<TopSample>> take, TimeSpan period, int count)
    {
        // A pending read would take the first key of the prompt's next line. So if the command ends by itself, it reads no keys.
        using var keys = count == int.MaxValue ? new Keys() : null;
        invocation.Console.Draw(OtherScreen);
        try
        {
            TopSample? before = null;
            for (var look = 0; look < count; look++)
            {
                var now = await take();
                var footer = $"{DateTime.Now:T}, every {period.TotalSeconds} s"
                    + (keys is null ? "" : "; space: refresh; q: quit");
                var room = TextTable.RoomOf(invocation.Console);
                var lines = new TopView(before, now, isColoured: true, room)
                    .Draw(Console.WindowHeight - 2).Select(line => line.Text).Append("").Append(footer);
                invocation.Console.Draw($"\e[H{string.Concat(lines.Take(Console.WindowHeight).Select(line => $"{line}\e[K\n"))[..^1]}\e[J");
                before = now;
                if (keys is null && look + 1 < count)
                    await Task.Delay(period, invocation.Stop);
                else if (keys is not null && await keys.NextAsync(period, invocation.Stop) is ConsoleKey.Q or ConsoleKey.C)
                    break;
            }
        }
        finally
        {
            invocation.Console.Draw(BackAgain);
        }
    }

    // Scripts expect in "servers" and "clients" only the servers that they have named.
    private static JsonObject ToJson(TopSample? before, TopSample now, bool showsAll)
    {
        var servers = now.State.Servers.ToLookup(server => server.IsNamed || showsAll);
        var clients = now.Busiest(before)
            .ToLookup(each => servers[true].Any(server => server.Name == each.Client.Server));
        return new JsonObject
        {
            ["servers"] = JsonAnswer.Array(servers[true], OfServer),
            ["clients"] = JsonAnswer.Array(clients[true], OfClient),
            ["otherServers"] = JsonAnswer.Array(servers[false], OfServer),
            ["otherClients"] = JsonAnswer.Array(clients[false], OfClient),
            ["clientCount"] = now.Total,
            ["hasQuorum"] = now.State.HasQuorum,
            ["load"] = JsonSerializer.SerializeToNode(now.Load, PeerJson.Default.LoadAnswer),
            ["notes"] = JsonAnswer.Array(now.Notes),
        };

        JsonObject OfServer(SurveyedServer each) => WithRate(StatusCommands.ToJson(each), now.RateOf(each, before));

        static JsonObject OfClient((ShellConnection Client, double? Rate) each) =>
            WithRate(StatusCommands.ToJson(each.Client), each.Rate);

        static JsonObject WithRate(JsonObject json, double? rate)
        {
            if (rate is { } known)
                json["requestsPerSecond"] = Math.Round(known, 1);
            return json;
        }
    }
}
