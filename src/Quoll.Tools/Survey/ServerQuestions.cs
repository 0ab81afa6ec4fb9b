using System.Collections.Concurrent;
using System.Net.Security;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Quoll.Server.Status;
using Quoll.Tools.StatusClient;

namespace Quoll.Tools.Survey;

/// <summary>Asks single servers, Quoll's and Apache's, at their ports for clients.</summary>
/// <param name="tls">The options for TLS; null to connect without it.</param>
internal sealed class ServerQuestions(Func<SslClientAuthenticationOptions>? tls)
{
    public const string IsApache = "it runs Apache's server";

    private readonly RecentNumbers _recent = new();

    /// <summary>Without a quorum, the answer to <c>srvr</c> does not name the program.</summary>
    private readonly ConcurrentDictionary<string, bool> _wasQuoll = new();

    public bool UsesTls => tls is not null;

    /// <summary>Returns the parameters that prove the caller's identities to a server; empty for none.</summary>
    public Func<string, Task<string>> PassFor { get; init; } = _ => Task.FromResult("");

    public async Task<SurveyedServer> AskAsync(string address, CancellationToken stop)
    {
        var asked = await AskedServer.AskAsync(address, tls, stop);
        var answer = ServerAnswer.Of(asked);
        var (report, why) = await ViewAsync(asked, "self?", SurveyJson.Default.OwnReport, stop);
        if (report is not null)
        {
            answer = report.Server with { Name = address, Self = false, Conflict = asked.Conflict };
            return SurveyedServer.Of(report) with { Answer = answer, Asked = asked };
        }

        var (text, _) = asked.Serves ? await FourLetterWord.AskAsync(address, "mntr", tls, stop) : default;
        if (MonitorNumbers.Parse(text) is not { } numbers)
            return new SurveyedServer(answer) { Asked = asked, Refusal = why };
        numbers = _recent.Of(address, numbers, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        return new SurveyedServer(answer.With(numbers)) { Asked = asked, Numbers = numbers };
    }

    /// <summary>False for Apache's server, which logs each of Quoll's own words as a fault.</summary>
    public bool MayBeQuoll(AskedServer server)
    {
        if (server.Serves)
            _wasQuoll[server.Server] = server.IsQuoll;
        else if (!server.Answers)
            _wasQuoll.TryRemove(server.Server, out _);
        return _wasQuoll.GetValueOrDefault(server.Server, true);
    }

    /// <summary>Sends the word <c>view</c>. Returns the answer, or why there is none.</summary>
    /// <param name="server">The server's answer to <c>srvr</c>.</param>
    /// <param name="question">A topic, a question mark, and parameters.</param>
    /// <param name="type">The type of the answer.</param>
    /// <param name="stop">Cancels the request.</param>
    public async Task<(T? Answer, string Why)> ViewAsync<T>(
        AskedServer server, string question, JsonTypeInfo<T> type, CancellationToken stop)
        where T : class
    {
        if (!MayBeQuoll(server))
            return (null, IsApache);
        if (ServerAnswer.Of(server) is { Role: "silent" } silent)
            return (null, silent.Why);
        var pass = server.Serves ? await PassFor(server.Server) : "";
        var line = $"{ViewQuestion.Word} {question}&{pass}\n";
        var (text, why) = await FourLetterWord.AskAsync(server.Server, line, tls, stop);
        try
        {
            return text switch
            {
                null => (null, why),
                "" => (null, "it runs Apache's server, or an older version of Quoll"),
                ['{', ..] => (JsonSerializer.Deserialize(text, type), ""),
                _ => (null, text.Trim()),
            };
        }
        catch (JsonException)
        {
            return (null, "its answer is incomplete, or comes from another version");
        }
    }
}
