using System.Globalization;
using System.Text.RegularExpressions;
using Quoll.Tools.StatusClient;

namespace Quoll.Cli.Shell;

/// <summary>A client's connection, as a server reports it for <c>cons</c>.</summary>
/// <param name="Server">The server.</param>
/// <param name="Address">The client's address.</param>
/// <param name="Fields">The connection's values, by ZooKeeper's short names, such as <c>recved</c> and <c>sid</c>.</param>
internal sealed partial record ShellConnection(string Server, string Address, IReadOnlyDictionary<string, string> Fields)
{
    /// <summary>The session, as 0x…; empty if the connection has none, such as that of a four-letter word.</summary>
    public string Session => Field("sid");

    public long Received => Number("recved");

    public long Queued => Number("queued");

    /// <summary>The time since the client connected.</summary>
    public TimeSpan Age(DateTimeOffset now) =>
        Fields.ContainsKey("est") ? now - DateTimeOffset.FromUnixTimeMilliseconds(Number("est")) : default;

    /// <summary>Returns the clients of a server.</summary>
    /// <exception cref="ShellException">The server does not answer, or does not allow <c>cons</c>.</exception>
    public static async Task<ShellConnection[]> AskAsync(string server, Invocation invocation)
    {
        var (answer, why) = await FourLetterWord.AskAsync(server, "cons", invocation.Tls, invocation.Stop);
        if (answer is null)
            throw new ShellException($"{server} does not answer: {why}");
        return answer.Contains("is not in the whitelist", StringComparison.Ordinal)
            ? throw new ShellException($"{server} does not list its clients: add cons to its 4lw.commands.whitelist.")
            : [.. Parse(server, answer)];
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
