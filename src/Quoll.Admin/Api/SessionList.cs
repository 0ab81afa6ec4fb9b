using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Core.Access;
using Quoll.Server.Loop;
using Quoll.Server.Status;

namespace Quoll.Admin.Api;

/// <summary>A search for sessions: a part of the address or id, the order, and the most to return.</summary>
internal sealed record SessionQuery(string Like, string Sort, int Limit)
{
    /// <summary>Only these sessions; null for all.</summary>
    public long[]? Ids { get; init; }
}

/// <summary>The sessions that have a connection.</summary>
internal sealed class SessionList(PeerLoop loop, RecipeFinder recipes, OtherServers others, Overview overview)
{
    private const int MaxWatches = 1000;
    private const int Slice = 1000;
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(4);

    /// <summary>Returns the sessions of all servers that can be asked, with their parts in recipes.</summary>
    public async Task<SessionsAnswer> ReadAsync(SessionQuery query, ProvedIdentity[] identities, CancellationToken stop)
    {
        var own = await ReadOwnAsync(query);
        var question = $"clients?like={Uri.EscapeDataString(query.Like)}&sort={query.Sort}&limit={query.Limit}";
        var (answers, unasked) = await others.AskAsync(question, PeerJson.Default.SessionsAnswer, stop);
        var all = answers.SelectMany(each => each.Answer.Sessions, (each, session) => session with { Server = each.Server })
            .Concat(own.Sessions);
        var says = (await recipes.FindAsync(identities)).Recipes
            .SelectMany(recipe => recipe.Members, (recipe, member) => (member.Session, What: Describe(recipe, member)))
            .ToLookup(each => each.Session, each => each.What);
        var total = own.Total + answers.Sum(each => each.Answer.Total);
        return new SessionsAnswer(
            total, total > query.Limit, [.. First(all, query).Select(each => each with { Says = [.. says[each.Id].Distinct()] })], unasked);
    }

    /// <summary>Returns the sessions that are connected to this server.</summary>
    public async Task<SessionsAnswer> ReadOwnAsync(SessionQuery query)
    {
        // The numbers of the clients may change while they are sorted.
        var clients = query.Ids is { } ids
            ? await loop.AskAsync(peer => ids.Select(peer.Introspection.ClientOf).OfType<Core.Requests.Client>().ToList())
            : await ConnectedClients.ReadAsync(loop);
        var now = await loop.AskAsync(peer => peer.Introspection.Now);
        var found = clients.ConvertAll(client => new Listed(client, SilentFor(client, now)));
        if (query.Like.Length > 0)
            found.RemoveAll(each => !$"{each.Id} {each.Client}".Contains(query.Like, StringComparison.OrdinalIgnoreCase));
        if (query.Sort is "watches" or "ephemerals")
            await CountAsync(found);
        var shown = First(found, query).ToList();
        await CountAsync(shown);
        var server = overview.OwnName;
        return new SessionsAnswer(found.Count, found.Count > query.Limit, [.. shown.Select(each => new SessionAnswer(
            each.Id, each.Client, server, each.TimeoutMs, each.SilentMs, each.Requests, each.Watches, each.Ephemerals, []))], []);
    }

    /// <summary>Milliseconds since the last answer to a client, which it also gets to its pings; 0 after a reset of the numbers.</summary>
    public static long SilentFor(Core.Requests.Client client, long now) =>
        client.Stats.LastResponse == 0 ? 0 : Math.Max(0, now - client.Stats.LastResponse);

    // Sessions that may expire soon come first in every order.
    private static IEnumerable<T> First<T>(IEnumerable<T> sessions, SessionQuery query)
        where T : ISessionNumbers
    {
        var sorted = sessions.OrderByDescending(each => each.SilentMs > each.TimeoutMs / 2);
        return (query.Sort switch
        {
            "requests" => sorted.ThenByDescending(each => each.Requests),
            "client" => sorted.ThenBy(each => each.Client, StringComparer.Ordinal),
            "silent" => sorted.ThenByDescending(each => each.SilentMs),
            "watches" => sorted.ThenByDescending(each => each.Watches),
            "ephemerals" => sorted.ThenByDescending(each => each.Ephemerals),
            _ => throw ApiException.BadRequest("sort: expected requests, client, silent, watches or ephemerals."),
        }).Take(query.Limit);
    }

    // In slices, so that no client waits for it.
    private async Task CountAsync(List<Listed> sessions)
    {
        for (var from = 0; from < sessions.Count; from += Slice)
        {
            if (from > 0)
                await Task.Delay(Rest);
            var slice = sessions.GetRange(from, Math.Min(Slice, sessions.Count - from));
            await loop.PostAsync(peer =>
            {
                foreach (var each in slice)
                {
                    each.Watches = peer.Introspection.CountWatches(each.Connection, MaxWatches);
                    each.Ephemerals = peer.Introspection.Tree.Owned.CountOf(each.Connection.SessionId);
                }
            });
        }
    }

    private static string Describe(RecipeAnswer recipe, RecipeMember member) => recipe.Kind switch
    {
        "election" => member.Holds ? $"leads {recipe.Path}" : $"would lead {recipe.Path}",
        "service" => $"offers {recipe.Path}",
        "group" => $"is in {recipe.Path}",
        _ => member.Holds ? $"holds {recipe.Path}" : $"waits for {recipe.Path}",
    };

    private sealed class Listed(Core.Requests.Client connection, long silent) : ISessionNumbers
    {
        public Core.Requests.Client Connection => connection;

        public string Id => $"0x{connection.SessionId:x}";

        public string Client => field ??= ClientReport.RemoteOf(connection)[1..];

        public int TimeoutMs => connection.SessionTimeout;

        public long SilentMs => silent;

        public long Requests => connection.Stats.Received;

        public int Watches { get; set; }

        public int Ephemerals { get; set; }
    }
}
