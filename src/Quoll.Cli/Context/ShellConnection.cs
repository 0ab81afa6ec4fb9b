using System.Globalization;
using System.Text.RegularExpressions;
using Quoll.Admin.Shapes;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Cli;

/// <summary>Some or all clients of a server, the number of all, and why there are none; null if it has told.</summary>
internal sealed record ServerClients(ShellConnection[] Clients, int Total, string? Refusal);

/// <summary>A client's connection, as a server reports it for <c>cons</c>.</summary>
/// <param name="Server">The server.</param>
/// <param name="Address">The client's address.</param>
/// <param name="Fields">The connection's values, by ZooKeeper's short names, such as <c>recved</c> and <c>sid</c>.</param>
internal sealed partial record ShellConnection(string Server, string Address, IReadOnlyDictionary<string, string> Fields)
{
    /// <summary>The session, as 0x…; empty if the connection has none, such as that of a four-letter word.</summary>
    public string Session => Field("sid");

    /// <summary>The SASL user or the certificate's subject; null if the server names none.</summary>
    public string? User { get; init; }

    public long Received => Number("recved");

    public long Queued => Number("queued");

    /// <summary>The time since the client connected.</summary>
    public TimeSpan Age(DateTimeOffset now) =>
        Fields.ContainsKey("est") ? now - DateTimeOffset.FromUnixTimeMilliseconds(Number("est")) : default;

    /// <summary>Requests per second; null unless the server reports them.</summary>
    public double? Rate => double.TryParse(Field("rate"), CultureInfo.InvariantCulture, out var rate) ? rate : null;

    public long Watches => Number("watches");

    /// <summary>Returns the clients of a server, by <c>view</c> if it allows that, or else by <c>cons</c>.</summary>
    /// <param name="server">The server.</param>
    /// <param name="query">The order and the limit, for <c>view</c>.</param>
    /// <param name="survey">Asks the server.</param>
    /// <param name="invocation">The command.</param>
    public static async Task<ServerClients> AskAsync(
        SurveyedServer server, string query, ShellSurvey survey, Invocation invocation)
    {
        var (name, questions, stop) = (server.Name, survey.Questions, invocation.Stop);
        var (lines, why) = await questions.ViewAsync(server, $"cons?{query}", PeerJson.Default.ConnectionLines, stop);
        if (lines is not null)
        {
            var named = lines.Lines.SelectMany(line => Parse(name, line))
                .Select(client => client with { User = lines.Users.GetValueOrDefault(client.Session) });
            return Others([.. named], lines.Total);
        }

        var (contact, answer, silence) = await questions.Send(name, "cons", stop);
        if (answer is null)
            return new([], 0, $"{name} does not answer: {(contact == Contact.Closed ? why : silence)}");
        if (answer.Contains("is not in the whitelist", StringComparison.Ordinal))
        {
            return new([], 0, $"{name} does not list its clients: {why}. "
                + "The four-letter word cons would also list them, but cons is not in 4lw.commands.whitelist.");
        }

        // Connections without a session, such as this one, are no clients.
        ShellConnection[] clients = [.. Parse(name, answer).Where(client => client.Session.Length > 0)];
        return Others(clients, clients.Length);

        ServerClients Others(ShellConnection[] listed, int total)
        {
            var own = survey.Sessions;
            var others = Array.FindAll(listed, client => !own.Contains(client.Session));
            return new(others, total - listed.Length + others.Length, null);
        }
    }

    public static IEnumerable<ShellConnection> Parse(string server, string answer) =>
        from line in Line().Matches(answer)
        select new ShellConnection(server, line.Groups["address"].Value, Read(line.Groups["fields"].Value));

    private static Dictionary<string, string> Read(string fields) =>
        Field().Matches(fields).ToDictionary(field => field.Groups["name"].Value, field => field.Groups["value"].Value);

    public string Field(string name) => Fields.GetValueOrDefault(name, "");

    private long Number(string name) =>
        long.TryParse(Field(name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : 0;

    [GeneratedRegex(@"^ */?(?<address>\S+?)\[\d+\]\((?<fields>.*)\)\s*$", RegexOptions.Multiline)]
    private static partial Regex Line();

    [GeneratedRegex(@"(?<name>\w+)=(?<value>[^,]*)")]
    private static partial Regex Field();
}
