using System.CommandLine;
using Quoll.Cli.Members;
using Quoll.Tools.Survey;

namespace Quoll.Cli;

/// <summary><c>sessions</c>: lists the clients of the servers, or ends a session.</summary>
internal static class SessionsCommand
{
    private static readonly string[] Heads =
    [
        "session", "client", "server", " timeout", " connected", " received", " queued", " latency min/avg/max",
        "last request",
    ];

    public static Command Create(ShellContext shell)
    {
        var all = ViewLine.All();
        var end = ShellCommands.Value<string?>(
            "--end", "End this session, which deletes its ephemeral znodes and releases its locks.", "id");
        var help = "List the clients of the servers, or end a session.\n"
            + "quoll sessions --server zk1:2181\nquoll sessions --end 0x1000a2b3c4d0001";
        return shell.Define("sessions", help, RunAsync, all, end);

        Task RunAsync(Invocation invocation) => invocation.Get(end) is { } session
            ? new SessionEnding(invocation, SessionId.Parse(end.Name, session, invocation.Console.Note)).RunAsync()
            : ListAsync(invocation, invocation.Get(all));
    }

    private static async Task ListAsync(Invocation invocation, bool wantsAll)
    {
        await using var survey = new ShellSurvey(invocation);
        var state = await survey.RunAsync();
        var showsAll = wantsAll || invocation is { Console.IsTerminal: true, Format: OutputFormat.Text };
        var servers = state.Servers.Where(server => showsAll || server.IsNamed).ToList();
        var (clients, notes, hasList) = (new List<ShellConnection>(), new List<string>(), false);
        foreach (var server in servers)
        {
            var (found, _, refusal) = server.Serves
                ? await ShellConnection.AskAsync(server, "", survey, invocation)
                : new([], 0, EnsembleState.SilenceOf(server));
            if (refusal is not null && !showsAll)
                throw new ShellException(string.Join('\n', survey.Failures.Values.Prepend(refusal)));
            hasList |= refusal is null && server.Serves;
            clients.AddRange(found);
            if (refusal is not null || !server.Serves)
                notes.Add(refusal ?? $"{server.Name} has no quorum, and serves no clients.");
        }

        if (!hasList)
            throw new ShellException(string.Join('\n', notes.Concat(survey.Failures.Values)));
        if (servers.Count < state.Servers.Count && invocation.Format == OutputFormat.Text)
            notes.Add($"The list covers {servers.Count} of {state.Servers.Count} servers. For more, add --all.");
        invocation.Show(
            () => Table(clients, invocation.Console), () => JsonAnswer.Array(clients, StatusCommands.ToJson));
        notes.ForEach(invocation.Console.Note);
    }

    private static string Table(List<ShellConnection> clients, ShellConsole console)
    {
        var rows = clients.Select(client => new[]
        {
            client.Session, client.Address, client.Server, client.Field("to"),
            TopView.Duration(client.Age(DateTimeOffset.UtcNow)), client.Field("recved"), client.Field("queued"),
            $"{client.Field("minlat")}/{client.Field("avglat")}/{client.Field("maxlat")}", client.Field("lop"),
        });
        string[] less = [" latency min/avg/max", " queued", " timeout", "last request", " connected"];

        // An earlier place would shift the fields that scripts count.
        (var heads, rows) = TextTable.WithUsers(
            "user", Heads, rows, [.. clients.Select(client => client.User)], console.IsTerminal ? 2 : Heads.Length);
        return string.Join('\n', TextTable.Write(heads, rows, TextTable.RoomOf(console), less));
    }
}
