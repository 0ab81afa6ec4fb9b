using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Quoll.Admin.Shapes;
using Quoll.Server.Config;
using Quoll.Server.Status;
using Quoll.Tools.StatusClient;
using Member = Quoll.Core.Quorum.Member;

namespace Quoll.Admin.Api;

/// <summary>
/// Asks the other servers of the ensemble for their events, and their admin ports for sessions and settings. It asks as anyone: no
/// password or identity travels between servers.
/// </summary>
internal sealed class OtherServers(Func<ServerConfig> configuration) : IDisposable
{
    private const int MaxAnswerLength = 1 << 20;
    private const int MaxSessions = 200;
    private const int Fresh = 2000;

    /// <summary>After a timeout, a server is not asked for this time (ms). Otherwise it would delay each answer.</summary>
    private const int Pause = 10_000;

    private readonly ConcurrentDictionary<long, (long Until, Task<Found> Found)> _known = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false })
    {
        Timeout = TimeSpan.FromSeconds(2),
        MaxResponseContentBufferSize = MaxAnswerLength,
    };

    public void Dispose() => _http.Dispose();

    /// <summary>Returns the events of the servers that answer.</summary>
    public async Task<IEnumerable<EventAnswer>> ReadEventsAsync() =>
        (await Task.WhenAll(Members().Select(FindAsync))).SelectMany(
            found => found.Own?.Events ?? [], (found, each) => each with { Server = found.Name });

    /// <summary>Sends a question of the API to all other servers.</summary>
    public async Task<(List<(string Server, T Answer)> Answers, List<UnaskedServer> Unasked)> AskAsync<T>(
        string question, JsonTypeInfo<T> type, CancellationToken stop)
        where T : class
    {
        var all = await Task.WhenAll(Members().Select(member => AskAsync(member, question, type, stop)));
        var unasked = all.Where(each => each.Answer is null).Select(each => each.Found);
        return (
            [.. all.Where(each => each.Answer is not null).Select(each => (each.Found.Name, each.Answer!))],
            [.. unasked.Select(found => new UnaskedServer(found.Name, found.Console, found.Why))]);
    }

    /// <summary>Finds the connections of the first 200 of these sessions on the other servers.</summary>
    public async Task<ILookup<string, SessionAnswer>> FindSessionsAsync(IEnumerable<string> ids, CancellationToken stop)
    {
        var wanted = string.Join(',', ids.Distinct().Take(MaxSessions));
        var answers = wanted.Length == 0
            ? []
            : (await AskAsync($"clients?limit={MaxSessions}&ids={wanted}", PeerJson.Default.SessionsAnswer, stop)).Answers;
        return answers.SelectMany(each => each.Answer.Sessions, (each, session) => session with { Server = each.Server })
            .ToLookup(session => session.Id);
    }

    private IEnumerable<Member> Members()
    {
        var quorum = configuration().Quorum;
        return (quorum.Ensemble?.Members.Values ?? []).Where(member => member.Id != quorum.ServerId).OrderBy(member => member.Id);
    }

    private async Task<(Found Found, T? Answer)> AskAsync<T>(Member member, string question, JsonTypeInfo<T> type, CancellationToken stop)
        where T : class
    {
        var found = await FindAsync(member);
        if (found.Why.Length > 0)
            return (found, null);
        try
        {
            return (found, await _http.GetFromJsonAsync($"{found.Console}{ApiServer.Root}{question}", type, stop));
        }
        catch (HttpRequestException e) when (e.StatusCode == HttpStatusCode.Forbidden)
        {
            return (found with { Why = "it answers only users who have signed in there" }, null);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or JsonException)
        {
            return (found with { Why = $"its admin port cannot be read: {e.Message.TrimEnd('.')}" }, null);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            found = found with { Why = "its admin port does not answer" };
            _known[member.Id] = (Environment.TickCount64 + Pause, Task.FromResult(found));
            return (found, null);
        }
    }

    // Consoles that ask at the same time share one question.
    private Task<Found> FindAsync(Member member)
    {
        lock (_known)
        {
            var now = Environment.TickCount64;
            if (!_known.TryGetValue(member.Id, out var known) || (known.Found.IsCompleted && now > known.Until))
                _known[member.Id] = known = (now + Fresh, AskForConsoleAsync(member));
            return known.Found;
        }
    }

    private async Task<Found> AskForConsoleAsync(Member member)
    {
        if (Overview.AddressOfOther(member, configuration()) is not { } address)
            return new Found($"server {member.Id}", Overview.NoAddress);
        var began = Environment.TickCount64;
        var asked = await AskedServer.AskAsync(address, tls: null, default);

        // Apache's servers do not have the word, and log it as a fault.
        if (asked is { Serves: true, IsQuoll: false })
            return new Found(address, "it is Apache's server, which has no console");
        var (text, why) = asked.IsQuoll ? await FourLetterWord.AskAsync(address, "cnsl", tls: null, default) : (null, asked.Why);
        var found = text is null ? new Found(address, why.Length > 0 ? why : "it serves no clients") : await ReadAsync(address, text);
        if (Environment.TickCount64 - began > Fresh / 2)
            _known[member.Id] = (Environment.TickCount64 + Pause, Task.FromResult(found));
        return found;
    }

    // The other server names only its port. The host is always the one in the ensemble configuration.
    private static async Task<Found> ReadAsync(string address, string text)
    {
        OwnConsole? own;
        try
        {
            own = JsonSerializer.Deserialize(text, PeerJson.Default.OwnConsole);
        }
        catch (JsonException)
        {
            return new Found(address, "it does not say where its console is");
        }

        var host = address[..address.LastIndexOf(':')];
        return own switch
        {
            null or { Port: null } => new Found(address, "its console is off") { Own = own },
            { IsLocal: true } when !await IsLoopbackAsync(host) =>
                new Found(address, "its console is open only to its own machine (admin.serverAddress)") { Own = own },
            { NeedsHttps: true } =>
                new Found(address, "its console answers only by HTTPS") { Own = own, Console = $"https://{host}:{own.Port}" },
            _ => new Found(address, "") { Own = own, Console = $"http://{host}:{own.Port}" },
        };
    }

    private static async Task<bool> IsLoopbackAsync(string host)
    {
        try
        {
            return Array.Exists(await Dns.GetHostAddressesAsync(host.Trim('[', ']')), IPAddress.IsLoopback);
        }
        catch (SocketException)
        {
            return false;   // the next question to the server reports that its name does not resolve
        }
    }

    /// <summary>Another server, and the reason why its admin port cannot be asked; empty if it can.</summary>
    private sealed record Found(string Name, string Why)
    {
        public OwnConsole? Own { get; init; }

        public string? Console { get; init; }
    }
}
