using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Protocol;
using Quoll.Server.Status;
using Quoll.Storage;

namespace Quoll.Admin.Api;

/// <summary>Quoll's own HTTP API, which the console uses. <c>docs/api.md</c> describes it.</summary>
internal sealed class ApiServer : IAsyncDisposable
{
    public const string Root = "/api/v1/";
    private const int MaxAtOnce = 1000;
    private static readonly TimeSpan PageTimeout = TimeSpan.FromMilliseconds(100);
    private readonly Guards _guards;
    private readonly Overview _overview;
    private readonly NumberHistory _history;
    private readonly OtherServers _others;
    private readonly RecentEvents _events;
    private readonly ApiRoute[] _routes;

    public ApiServer(AdminSubject subject)
    {
        var (configuration, counters, _, bound, loop, gate) = subject;
        _guards = new Guards(configuration().Admin, gate, loop);
        _overview = new Overview(configuration, subject.Metrics, bound, loop);
        _history = new NumberHistory(configuration, _overview);
        counters.History = _history.Render;
        _events = counters.Events;
        _others = new OtherServers(configuration);
        var znodes = new ZnodeReader(loop);
        var subtrees = new SubtreeReader(znodes);
        var writer = new ZnodeWriter(new LocalClients(configuration, loop), znodes, subtrees, loop);
        var names = new LoggedNames(subject.Directory, loop);
        var differences = new DifferenceReader(subject.Directory, znodes, names);
        _routes =
        [
            Get("", Clearance.Anyone, _ => Task.FromResult(ListRoutes()), ApiJson.Default.RoutesAnswer),
            .. OfZnodes(znodes, subtrees), .. OfServers(subject, names, differences),
            .. new ChangeRequests(gate, writer, differences, loop).Routes,
        ];
    }

    public async Task<HttpAnswer> AnswerAsync(HttpRequest request)
    {
        try
        {
            Guards.CheckOrigin(request);
            var (topic, path) = Split(request.Path.Value![Root.Length..]);
            var route = RouteOf(HttpMethods.IsHead(request.Method) ? HttpMethods.Get : request.Method, topic);
            return await route.Answer(new ApiRequest(await _guards.PassAsync(request, route.Needs), path, request));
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

    /// <summary>The overview for the console's page; null if the caller may not see it, or a slow server would delay the page.</summary>
    public async Task<OverviewAnswer?> TryReadOverviewAsync(HttpRequest request)
    {
        using var stop = new CancellationTokenSource();
        try
        {
            return await ReadAsync().WaitAsync(PageTimeout);
        }
        catch (Exception e) when (e is TimeoutException or IOException or ApiException)
        {
            // The page asks for the overview itself, and shows the reason.
            await stop.CancelAsync();
            return null;
        }

        async Task<OverviewAnswer> ReadAsync()
        {
            var left = stop.Token;
            await _guards.PassAsync(request, Clearance.ReaderOfRoot);
            return await _overview.ReadAsync(left);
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

    private static ApiRoute Get<T>(string topic, Clearance needs, Func<ApiRequest, Task<T>> read, JsonTypeInfo<T> type) =>
        new(HttpMethods.Get, topic, needs, async asked => Answer(await read(asked), type));

    private static ApiRoute[] OfZnodes(ZnodeReader znodes, SubtreeReader subtrees) =>
    [
        Get("znodes", Clearance.Client, asked => znodes.ReadAsync(asked.Path, isWhole: asked.Query["data"] == "all", asked.Identities),
            ApiJson.Default.ZnodeAnswer),
        Get("children", Clearance.Client,
            asked => znodes.ListAsync(asked.Path, asked.Query["after"], Limit(asked.Query, 200), asked.Identities),
            ApiJson.Default.ChildrenAnswer),
        Get("delete-plan", Clearance.Client, asked => subtrees.PlanAsync(asked.Path, asked.Identities, asked.Left),
            ApiJson.Default.DeletePlanAnswer),
        new(HttpMethods.Get, "export", Clearance.Client, subtrees.ExportAsync),
    ];

    // These belong to no single znode.
    private ApiRoute[] OfServers(AdminSubject subject, LoggedNames names, DifferenceReader differences)
    {
        var (configuration, _, directory, _, loop, _) = subject;
        var json = ApiJson.Default;
        var recipes = new RecipeFinder(loop, _others, _overview);
        var sessions = new SessionList(loop, recipes, _others, _overview);
        var changes = new ChangeReader(directory, loop, _others, names);
        var settings = new SettingsReader(configuration, directory, _others, _overview);
        return
        [
            Of("overview", asked => _overview.ReadAsync(asked.Left), json.OverviewAnswer),
            Of("history", asked => _history.ReadAsync(asked.Left), json.HistoryAnswer),
            Of("events", _ => ReadEventsAsync(), json.EventsAnswer),
            Of("recipes", asked => recipes.FindEverywhereAsync(asked.Identities, asked.Left), json.RecipesAnswer),
            Of("sessions", asked => sessions.ReadAsync(SearchIn(asked.Query), asked.Identities, asked.Left), json.SessionsAnswer),
            Of("clients", asked => sessions.ReadOwnAsync(SearchIn(asked.Query) with { Ids = IdsIn(asked.Query) }), json.SessionsAnswer),
            Of("changes", asked => changes.ReadAsync(
                Below(asked), ReadHex("before", asked.Query["before"]), Limit(asked.Query, 100), asked.Identities, asked.Left),
                json.ChangesAnswer),
            Of("difference", asked => differences.ReadAsync(
                Below(asked), new Zxid(ReadHex("since", asked.Query["since"].ToString())!.Value), asked.Identities, asked.Left),
                json.DifferenceAnswer),
            Of("servers", _ => Task.FromResult(settings.Read()), json.SettingsAnswer),
            Of("ensemble", asked => settings.ReadAllAsync(asked.Left), json.EnsembleAnswer),
        ];

        static ApiRoute Of<T>(string topic, Func<ApiRequest, Task<T>> read, JsonTypeInfo<T> type) =>
            Get(topic, Clearance.ReaderOfRoot, read, type);

        static string Below(ApiRequest asked) => asked.Query["below"].ToString().TrimEnd('/');
    }

    private ApiRoute RouteOf(string method, string topic) =>
        Array.Find(_routes, route => route.Method == method && route.Topic == topic) ?? throw (method == HttpMethods.Get
            ? new ApiException(StatusCodes.Status404NotFound, "no-topic", $"There is no {Root}{topic}.")
            : new ApiException(StatusCodes.Status405MethodNotAllowed, "no-topic", $"There is no {method} for {Root}{topic}."));

    private RoutesAnswer ListRoutes() => new([.. _routes.Select(route => new RouteAnswer(route.Method, Root + route.Topic))]);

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
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) && limit is > 0 and <= MaxAtOnce ? limit
        : throw ApiException.BadRequest($"limit: expected a number from 1 to {MaxAtOnce}.");

    /// <summary>Reads a zxid or the id of a session; null if there is none.</summary>
    public static long? ReadHex(string name, string? text) =>
        text is null ? null
        : text is ['0', 'x', .. var digits]
            && long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number) ? number
        : throw ApiException.BadRequest($"{name}: expected a number such as 0x100000001.");
}
