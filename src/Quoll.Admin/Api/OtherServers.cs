using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Quoll.Admin.Shapes;
using Quoll.Core.Access;
using Quoll.Server.Config;
using Quoll.Server.Status;
using Quoll.Tools.Survey;
using Member = Quoll.Core.Quorum.Member;

namespace Quoll.Admin.Api;

/// <summary>
/// Asks the other servers of the ensemble at their ports for clients. No password or name of a user travels between
/// servers.
/// </summary>
internal sealed class OtherServers(Func<ServerConfig> configuration, MemberRoutes routes)
{
    public const int MaxSessions = 200;
    private const int Fresh = 2000;

    /// <summary>After a timeout, a server is not asked for this time (ms). It would delay each answer.</summary>
    private const int Pause = 10_000;

    private readonly ConcurrentDictionary<long, (long Until, Task<Found> Found)> _known = new();
    private readonly ConcurrentDictionary<long, EventAnswer[]> _events = new();

    /// <summary>Returns the events of each server, as of its last answer.</summary>
    public async Task<IEnumerable<EventAnswer>> ReadEventsAsync()
    {
        await Task.WhenAll(Members().Select(FindAsync));
        return Members().SelectMany(member => _events.GetValueOrDefault(member.Id, []));
    }

    /// <summary>Returns the numbers of the last minutes, of the servers that answer.</summary>
    public async Task<IEnumerable<OwnSample>> ReadHistoryAsync(CancellationToken stop)
    {
        return (await Task.WhenAll(Members().Select(ReadAsync))).SelectMany(samples => samples);

        async Task<IEnumerable<OwnSample>> ReadAsync(Member member)
        {
            var found = await FindAsync(member);
            var samples = await SendAsync(member, found.Asked, "hist", ApiJson.Default.IReadOnlyListOwnSample, stop);
            return (samples ?? []).Select(
                sample => sample with { Server = sample.Server with { Name = found.Name, Self = false } });
        }
    }

    /// <summary>Sends a question of the word <c>view</c> to all other servers, for the user of a console.</summary>
    public async Task<(List<(string Server, T Answer)> Answers, List<UnaskedServer> Unasked)> AskAsync<T>(
        string question, ProvedIdentity[] viewer, JsonTypeInfo<T> type, CancellationToken stop)
        where T : class
    {
        var all = await Task.WhenAll(Members().Select(AskOneAsync));
        return (
            [.. all.Where(each => each.Answer is not null).Select(each => (each.From.Server, each.Answer!))],
            [.. all.Where(each => each.Answer is null).Select(each => each.From)]);

        async Task<(UnaskedServer From, T? Answer)> AskOneAsync(Member member)
        {
            var (found, route) = (await FindAsync(member), routes.To(member, viewer));
            var (answer, why) = found.Asked is { } asked && route.Addresses.Of(member) is not null
                ? await route.Questions.ViewAsync(asked, question, type, stop)
                : (null, route.Obstacle);
            return (new UnaskedServer(found.Name, found.Console, why), answer);
        }
    }

    /// <summary>Finds the connections of the first 200 of these sessions on the other servers.</summary>
    public async Task<ILookup<string, SessionAnswer>> FindSessionsAsync(
        IEnumerable<string> ids, ProvedIdentity[] viewer, CancellationToken stop)
    {
        var wanted = string.Join(',', ids.Distinct().Take(MaxSessions));
        var (question, type) = ($"clients?limit={MaxSessions}&ids={wanted}", PeerJson.Default.SessionsAnswer);
        var answers = wanted is "" ? [] : (await AskAsync(question, viewer, type, stop)).Answers;
        return answers
            .SelectMany(each => each.Answer.Sessions, (each, session) => session with { Server = each.Server })
            .ToLookup(session => session.Id);
    }

    private IEnumerable<Member> Members()
    {
        var quorum = configuration().Quorum;
        var all = quorum.Ensemble?.Members.Values ?? [];
        return all.Where(member => member.Id != quorum.ServerId).OrderBy(member => member.Id);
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
        var route = routes.To(member, viewer: []);
        if (route.Addresses.Of(member) is not { } address)
            return new Found($"server {member.Id}", null, null);
        var began = Environment.TickCount64;
        var asked = await route.Questions.AskStateAsync(address, default);
        var own = await SendAsync(member, asked, "cnsl", PeerJson.Default.OwnConsole, default);
        if (own is not null)
            _events[member.Id] = [.. own.Events.Select(each => each with { Server = address })];
        var found = new Found(address, asked, await UrlOfAsync(own, address));
        if (Environment.TickCount64 - began > Fresh / 2)
            _known[member.Id] = (Environment.TickCount64 + Pause, Task.FromResult(found));
        return found;
    }

    // Null if the server does not answer, refuses, or is Apache's. The overview shows that.
    private async Task<T?> SendAsync<T>(
        Member member, SurveyedServer? server, string word, JsonTypeInfo<T> type, CancellationToken stop)
        where T : class
    {
        var questions = routes.To(member, viewer: []).Questions;
        if (server is not { Answers: true } || !questions.MayBeQuoll(server))
            return null;
        var (_, text, _) = await questions.Send(server.Name, questions.Wrap($"{word}?"), stop);
        try
        {
            return JsonSerializer.Deserialize(text ?? "null", type);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    // The other server names only its port. The host is always the one in the ensemble configuration.
    private static async Task<string?> UrlOfAsync(OwnConsole? own, string address) => own switch
    {
        null or { Port: null } => null,
        { IsLocal: true } when !(await ClientAddresses.ResolveAsync(address)).Any(IPAddress.IsLoopback) => null,
        _ => $"{(own.NeedsHttps ? "https" : "http")}://{address[..address.LastIndexOf(':')]}:{own.Port}",
    };

    /// <summary>Another server, its answer to <c>srvr</c> if its address is known, and its console.</summary>
    private sealed record Found(string Name, SurveyedServer? Asked, string? Console);
}
