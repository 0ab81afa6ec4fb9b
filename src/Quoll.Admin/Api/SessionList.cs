using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Core.Access;
using Quoll.Protocol;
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
    private const int Slice = 1000;
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(4);

    /// <summary>Returns the sessions of all servers that can be asked, with their parts in recipes.</summary>
    public async Task<SessionsAnswer> ReadAsync(SessionQuery query, ProvedIdentity[] identities, CancellationToken stop)
    {
        var (found, workers) = await recipes.FindAsync(identities);
        var says = found.Recipes
            .SelectMany(recipe => recipe.Members, (recipe, member) => (member.Session, What: Describe(recipe, member)))
            .Concat(workers.Select(worker => (Session: $"0x{worker.Session:x}", What: DescribeWorker(worker.Parent))))
            .ToLookup(each => each.Session, each => each.What);

        // A path finds the sessions that have a part there.
        var ids = says.Where(parts => query.Like is ['/', ..]
            && parts.Any(part => part.Contains(query.Like, StringComparison.Ordinal)))
            .Select(parts => parts.Key).ToList();
        var unlisted = Math.Max(ids.Count - OtherServers.MaxSessions, 0);
        ids.RemoveRange(ids.Count - unlisted, unlisted);
        if (ids is not [])
            query = query with { Like = "", Ids = [.. ids.Select(id => Convert.ToInt64(id, 16))] };
        var own = await ReadOwnAsync(query);
        var (like, sort) = (Uri.EscapeDataString(query.Like), Uri.EscapeDataString(query.Sort));
        var chosen = ids is [] ? $"like={like}" : $"ids={string.Join(',', ids)}";
        var question = $"clients?{chosen}&sort={sort}&limit={query.Limit}";
        var (answers, unasked) = await others.AskAsync(question, identities, PeerJson.Default.SessionsAnswer, stop);
        var all = answers
            .SelectMany(each => each.Answer.Sessions, (each, session) => session with { Server = each.Server })
            .Concat(own.Sessions).ToList();
        var total = unlisted + own.Total + answers.Sum(each => each.Answer.Total);
        return new SessionsAnswer(
            total, total > query.Limit, [.. First(all, query).Select(each => each with { Says = [.. says[each.Id].Distinct()] })], unasked);
    }

    /// <summary>Returns the sessions that are connected to this server.</summary>
    public async Task<SessionsAnswer> ReadOwnAsync(SessionQuery query)
    {
        var (total, shown) = await FindAsync(query);
        var server = overview.OwnName;
        await CountEphemeralsAsync(shown);
        return new SessionsAnswer(total, total > query.Limit, [.. shown.Select(each => each.ToAnswer(server))], []);
    }

    /// <summary>Returns the same as lines of <c>cons</c>.</summary>
    public async Task<ConnectionLines> ReadLinesAsync(SessionQuery query)
    {
        var (total, shown) = await FindAsync(query);
        return new(total, [.. shown.Select(each => ClientReport.LineOf(each.Connection, each.RequestsPerSecond))])
        {
            Users = shown.Select(each => (each.Id, User: UserOf(each.Connection))).Where(each => each.User is not null)
                .DistinctBy(each => each.Id).ToDictionary(each => each.Id, each => each.User!),
        };
    }

    private async Task<(int Total, List<Listed> Shown)> FindAsync(SessionQuery query)
    {
        // The numbers of the clients may change while they are sorted.
        var clients = query.Ids is { } ids
            ? await loop.AskAsync(peer => ids.Select(peer.Introspection.ClientOf).OfType<Core.Clients.Client>().ToList())
            : await ConnectedClients.ReadAsync(loop);
        var now = await loop.AskAsync(peer => peer.Introspection.Now);
        var found = clients.ConvertAll(client => new Listed(client, SilentFor(client, now)));
        if (query.Like.Length > 0)
            found.RemoveAll(each => !$"{each.Id} {each.Client}".Contains(query.Like, StringComparison.OrdinalIgnoreCase));
        if (query.Sort == "ephemerals")
            await CountEphemeralsAsync(found);
        return (found.Count, [.. First(found, query)]);
    }

    // Anybody can claim any name by digest, and without a colon that name is the password.
    public static string? UserOf(Core.Clients.Client client) =>
        Array.Find(client.Identities, identity => identity.Scheme is "sasl" or "x509")?.Name;

    /// <summary>Milliseconds since the last answer to a client, which it also gets to its pings; 0 after a reset of the numbers.</summary>
    public static long SilentFor(Core.Clients.Client client, long now) =>
        client.Stats.LastResponse == 0 ? 0 : Math.Max(0, now - client.Stats.LastResponse);

    // Sessions that may expire soon come first in every order, but take at most a fifth of the rows.
    private static IEnumerable<T> First<T>(List<T> sessions, SessionQuery query)
        where T : ISessionNumbers
    {
        var silent = sessions.Where(each => each.SilentMs > each.TimeoutMs / 2).Take(query.Limit / 5).ToHashSet();
        var sorted = sessions.OrderByDescending(silent.Contains);
        return (query.Sort switch
        {
            "requests" => sorted.ThenByDescending(each => each.RequestsPerSecond),
            "client" => sorted.ThenBy(each => each.Client, StringComparer.Ordinal),
            "silent" => sorted.ThenByDescending(each => each.SilentMs),
            "watches" => sorted.ThenByDescending(each => each.Watches),
            "ephemerals" => sorted.ThenByDescending(each => each.Ephemerals),
            _ => throw ApiException.BadRequest("sort: expected requests, client, silent, watches or ephemerals."),
        }).Take(query.Limit);
    }

    // In slices, so that no client waits for it.
    private async Task CountEphemeralsAsync(List<Listed> sessions)
    {
        for (var from = 0; from < sessions.Count; from += Slice)
        {
            if (from > 0)
                await Task.Delay(Rest);
            var slice = sessions.GetRange(from, Math.Min(Slice, sessions.Count - from));
            await loop.PostAsync(peer =>
            {
                foreach (var each in slice)
                    each.Ephemerals = peer.Introspection.Tree.Owned.CountOf(each.Connection.SessionId);
            });
        }
    }

    private static string Describe(RecipeAnswer recipe, RecipeMember member) => recipe.Kind switch
    {
        _ when member.Role == "unknown" => $"in the queue of {recipe.Path}",
        "election" => member.Holds ? $"leader of {recipe.Path}" : $"standby for {recipe.Path}",
        "service" => $"service instance in {recipe.Path}",
        "group" => $"member of {recipe.Path}",
        _ => member.Holds ? $"holds {recipe.Path}" : $"waits for {recipe.Path}",
    };

    private static string DescribeWorker(string parent) =>
        (parent.EndsWith("/taken", StringComparison.Ordinal) ? "works on an item of " : "member of ")
        + ZnodePath.ParentOf(parent);

    private sealed class Listed(Core.Clients.Client connection, long silent) : ISessionNumbers
    {
        public Core.Clients.Client Connection => connection;

        public string Id => $"0x{connection.SessionId:x}";

        public string Client => field ??= ClientReport.AddressOf(connection);

        public int TimeoutMs => connection.SessionTimeout;

        public long SilentMs => silent;

        public long Requests => connection.Stats.Received;

        public double RequestsPerSecond { get; } = (connection.Host as ClientConnection)?.RequestsPerSecond ?? 0;

        public int Watches => connection.WatchCount;

        public int Ephemerals { get; set; }

        public SessionAnswer ToAnswer(string server) =>
            new(Id, Client, server, TimeoutMs, SilentMs, Requests, Watches, Ephemerals, [])
            {
                RequestsPerSecond = RequestsPerSecond,
                User = UserOf(connection),
            };
    }
}
