using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Server.Admin;
using Quoll.Server.Config;
using Quoll.Server.Status;
using Quoll.Storage;

namespace Quoll.Server.Api;

/// <summary>Quoll's own HTTP API, which the console uses. <c>docs/api.md</c> describes it.</summary>
internal sealed class ApiServer : IAsyncDisposable
{
    public const string Root = "/api/v1/";
    private const int MostAtOnce = 1000;
    private static readonly TimeSpan PagePatience = TimeSpan.FromMilliseconds(100);
    private readonly PeerLoop _loop;
    private readonly SignIns _signIns;
    private readonly Overview _overview;
    private readonly NumberHistory _history;
    private readonly ZnodeReader _znodes;
    private readonly SubtreeReader _subtrees;
    private readonly RecipeFinder _recipes;
    private readonly SessionList _sessions;
    private readonly ChangeReader _changes;
    private readonly DifferenceReader _differences;
    private readonly SettingsReader _settings;
    private readonly OtherServers _others;
    private readonly RecentEvents _events;
    private readonly ChangeRequests _writer;

    public ApiServer(
        Func<ServerConfig> configuration, ServerCounters counters, DataDirectory directory, Func<IReadOnlyList<IPEndPoint>> bound,
        PeerLoop loop)
    {
        _loop = loop;
        _signIns = new SignIns(configuration);
        _overview = new Overview(configuration, counters, bound, loop);
        _history = new NumberHistory(configuration, _overview);
        counters.History = _history.Render;
        _znodes = new ZnodeReader(loop);
        _subtrees = new SubtreeReader(_znodes);
        _events = counters.Events;
        _others = new OtherServers(configuration);
        _recipes = new RecipeFinder(loop, _others, _overview);
        _sessions = new SessionList(loop, _recipes, _others, _overview);
        _changes = new ChangeReader(directory, loop, _others);
        _differences = new DifferenceReader(directory, _znodes);
        _settings = new SettingsReader(configuration, directory, _others, _overview);
        var writer = new ZnodeWriter(new LocalClients(configuration, loop), _znodes, _subtrees, loop);
        _writer = new ChangeRequests(configuration, _signIns, writer, loop);
    }

    public async Task<HttpAnswer> AnswerAsync(HttpRequest request)
    {
        try
        {
            Guards.CheckOrigin(request);
            var (topic, path) = Split(request.Path.Value![Root.Length..]);
            if (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method))
                return await ReadAsync(topic, path, _signIns.Identify(request), request);
            return await _writer.AnswerAsync(topic, path, request);
        }
        catch (ApiException e)
        {
            return Refuse(e);
        }
        catch (BadHttpRequestException e)
        {
            return Refuse(new ApiException(e.StatusCode, "bad-request", e.Message));
        }
        catch (Exception e) when (e is IOException or StorageException or InvalidDataException)
        {
            return Refuse(new ApiException(StatusCodes.Status503ServiceUnavailable, "disk", e.Message));
        }
    }

    /// <summary>Returns the overview for the console's page; null if a slow server would delay the page.</summary>
    public async Task<OverviewAnswer?> TryReadOverviewAsync()
    {
        using var stop = new CancellationTokenSource();
        try
        {
            return await _overview.ReadAsync(stop.Token).WaitAsync(PagePatience);
        }
        catch (Exception e) when (e is TimeoutException or IOException)
        {
            // The page asks for the overview itself, and shows the reason.
            await stop.CancelAsync();
            return null;
        }
    }

    public ValueTask DisposeAsync()
    {
        _others.Dispose();
        return _history.DisposeAsync();
    }

    public static HttpAnswer Answer<T>(T answer, JsonTypeInfo<T> type) => Answer(StatusCodes.Status200OK, answer, type);

    private static HttpAnswer Answer<T>(int status, T answer, JsonTypeInfo<T> type) =>
        new(status, "application/json", JsonSerializer.Serialize(answer, type));

    private static HttpAnswer Refuse(ApiException e) =>
        Answer(e.Status, new ErrorAnswer(new Fault(e.Code, e.Message)) { Znode = e.Znode }, ApiJson.Default.ErrorAnswer);

    private async Task<HttpAnswer> ReadAsync(string topic, string path, Caller caller, HttpRequest request)
    {
        var (query, identities, left) = (request.Query, caller.Identities, request.HttpContext.RequestAborted);
        switch (topic)
        {
            case "overview":
                return Answer(await _overview.ReadAsync(left), ApiJson.Default.OverviewAnswer);
            case "history":
                return Answer(await _history.ReadAsync(left), ApiJson.Default.HistoryAnswer);
            case "znodes":
                return Answer(await _znodes.ReadAsync(path, isWhole: query["data"] == "all", identities), ApiJson.Default.ZnodeAnswer);
            case "children":
                return Answer(await _znodes.ListAsync(path, query["after"], Limit(query, 200), identities), ApiJson.Default.ChildrenAnswer);
            case "delete-plan":
                return Answer(await _subtrees.PlanAsync(path, identities, left), ApiJson.Default.DeletePlanAnswer);
            case "export":
                // A znode that is missing or closed needs an answer of its own, before the file begins.
                await _znodes.ReadAsync(path, isWhole: false, identities);
                return HttpAnswer.Download(
                    $"{path.Split('/')[^1]}.jsonl", target => _subtrees.ExportAsync(path, identities, target, left));
        }

        // The others belong to no znode.
        if (!await _loop.AskAsync(peer => peer.Introspection.MayUse(DataTree.Root, Permissions.Read, identities)))
            throw ApiException.NoAuth("Only those who may read the znode / see this.");
        var below = query["below"].ToString().TrimEnd('/');
        return topic switch
        {
            "events" => Answer(await ReadEventsAsync(), ApiJson.Default.EventsAnswer),
            "recipes" => Answer(await _recipes.FindEverywhereAsync(identities, left), ApiJson.Default.RecipesAnswer),
            "sessions" => Answer(await _sessions.ReadAsync(SearchIn(query), identities, left), ApiJson.Default.SessionsAnswer),
            "clients" => Answer(await _sessions.ReadOwnAsync(SearchIn(query) with { Ids = IdsIn(query) }), ApiJson.Default.SessionsAnswer),
            "changes" => Answer(
                await _changes.ReadAsync(below, ReadHex("before", query["before"]), Limit(query, 100), left),
                ApiJson.Default.ChangesAnswer),
            "difference" => Answer(
                await _differences.ReadAsync(below, new Zxid(ReadHex("since", query["since"].ToString())!.Value), identities, left),
                ApiJson.Default.DifferenceAnswer),
            "servers" => Answer(_settings.Read(), ApiJson.Default.SettingsAnswer),
            "ensemble" => Answer(await _settings.ReadAllAsync(left), ApiJson.Default.EnsembleAnswer),
            _ => throw new ApiException(StatusCodes.Status404NotFound, "no-topic", $"There is no {Root}{topic}."),
        };
    }

    private async Task<EventsAnswer> ReadEventsAsync()
    {
        var all = (await _others.ReadEventsAsync()).Concat(_events.Read().Select(each => each with { Server = _overview.OwnName }));
        return new EventsAnswer([.. all.OrderBy(each => each.At).Reverse()]);
    }

    private static SessionQuery SearchIn(IQueryCollection query) =>
        new(query["like"].ToString(), (string?)query["sort"] ?? "requests", Limit(query, 50));

    private static long[]? IdsIn(IQueryCollection query) =>
        ((string?)query["ids"])?.Split(',').Select(id => ReadHex("ids", id)!.Value).ToArray();

    private static (string Topic, string Path) Split(string rest)
    {
        var slash = rest.IndexOf('/', StringComparison.Ordinal);
        return slash < 0 ? (rest, "/") : (rest[..slash], rest[slash..].TrimEnd('/') is { Length: > 0 } path ? path : "/");
    }

    private static int Limit(IQueryCollection query, int byDefault) =>
        query["limit"].ToString() is not { Length: > 0 } text ? byDefault
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) && limit is > 0 and <= MostAtOnce ? limit
        : throw ApiException.BadRequest($"limit: expected a number from 1 to {MostAtOnce}.");

    /// <summary>Reads a zxid or the id of a session; null if there is none.</summary>
    public static long? ReadHex(string name, string? text) =>
        text is null ? null
        : text is ['0', 'x', .. var digits]
            && long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number) ? number
        : throw ApiException.BadRequest($"{name}: expected a number such as 0x100000001.");
}
