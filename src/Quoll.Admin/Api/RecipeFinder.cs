using System.Text;
using Quoll.Admin.Shapes;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Server.Loop;
using Quoll.Server.Status;

namespace Quoll.Admin.Api;

/// <summary>
/// Finds locks, elections, services and groups by the ephemeral znodes of which they are made. The server has these by session, so this
/// costs as much as there are, and needs no walk through the tree.
/// </summary>
internal sealed class RecipeFinder(PeerLoop loop, OtherServers others, Overview overview)
{
    private const int MaxZnodes = 10_000;
    private const int MaxOfSession = 1000;
    private const int Slice = 200;
    private const int MaxMembers = 20;
    private const int MaxData = 1024;
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(4);

    /// <summary>Returns the recipes, and asks the other servers for the clients that are connected there.</summary>
    public async Task<RecipesAnswer> FindEverywhereAsync(ProvedIdentity[] identities, CancellationToken stop)
    {
        var here = await FindAsync(identities);

        // If they are too many, the holders and the next in each queue matter most.
        var missing = here.Recipes.SelectMany(recipe => recipe.Members.Index()).Where(each => each.Item.Client is null);
        var found = await others.FindSessionsAsync(missing.OrderBy(each => each.Index).Select(each => each.Item.Session), stop);
        return here with { Recipes = [.. here.Recipes.Select(recipe => recipe with { Members = [.. recipe.Members.Select(Complete)] })] };

        RecipeMember Complete(RecipeMember member) => found[member.Session].FirstOrDefault() is { } session
            ? member with { Client = session.Client, Server = session.Server, SilentMs = session.SilentMs, TimeoutMs = session.TimeoutMs }
            : member;
    }

    /// <summary>Returns the recipes, with the clients that are connected to this server.</summary>
    public async Task<RecipesAnswer> FindAsync(ProvedIdentity[] identities)
    {
        var (sessions, now) = await loop.AskAsync(peer => (peer.Introspection.Tree.Owned.Sessions.ToList(), peer.Introspection.Now));
        var clients = (await ConnectedClients.ReadAsync(loop)).ToLookup(client => client.SessionId);

        // In slices, so that no client waits for it.
        var (found, next) = (new List<Ephemeral>(), 0);
        while (next < sessions.Count && found.Count < MaxZnodes)
        {
            next = await loop.AskAsync(peer => Copy(peer.Introspection, sessions, next, identities, found));
            if (next < sessions.Count)
                await Task.Delay(Rest);
        }

        var recipes = found.GroupBy(each => each.Kind.PathOf(each.Parent), StringComparer.Ordinal)
            .Select(group => Describe(group.Key, [.. group], clients, now))
            .OrderBy(recipe => recipe.Path, StringComparer.Ordinal);
        return new RecipesAnswer(next < sessions.Count, [.. recipes]);
    }

    private RecipeAnswer Describe(string path, List<Ephemeral> znodes, ILookup<long, Core.Requests.Client> clients, long now)
    {
        // Znodes with other names may be beside those of a recipe.
        var kind = znodes.Select(each => each.Kind).MaxBy(each => each.Rank)!;
        var queue = znodes.OrderBy(each => RecipeKind.NumberIn(each.Name) ?? 0).ThenBy(each => each.Since).ToList();
        var holders = kind.CountHolders([.. queue.Select(each => each.Kind)]);
        var members = queue.Take(MaxMembers).Select((each, place) =>
        {
            var client = clients[each.Session].FirstOrDefault();
            return new RecipeMember(
                each.Name, place < holders, each.Since, $"0x{each.Session:x}", client is null ? null : ClientReport.RemoteOf(client)[1..],
                client is null ? null : SessionList.SilentFor(client, now), client?.SessionTimeout, Says(each.Data))
            {
                Czxid = $"0x{each.Czxid:x}",
                Server = client is null ? null : overview.OwnName,
            };
        });
        return new RecipeAnswer(path, kind.Name, kind.MadeBy, kind.By, queue.Count, [.. members]);
    }

    // Copies the ephemerals of some sessions, on the turn. Returns the place of the next session.
    private static int Copy(
        Introspection about, List<long> sessions, int from, ProvedIdentity[] identities, List<Ephemeral> found)
    {
        var (tree, seen, guard) = (about.Tree, 0, new NameGuard(about, identities));
        for (; from < sessions.Count && seen < Slice; from++)
        {
            var node = tree.Owned.FirstEphemeral(sessions[from]);
            for (var own = 0; node != 0 && own < MaxOfSession; own++, seen++, node = tree.BranchOf(node).NextOwned)
            {
                if (Read(about.Tree, node, guard) is { } ephemeral)
                    found.Add(ephemeral with { Session = sessions[from], Czxid = tree.PersistedStatOf(node).Czxid });
            }
        }

        return from;
    }

    // Null for a znode that this user may not read, or that belongs to no recipe.
    private static Ephemeral? Read(DataTree tree, int node, NameGuard guard)
    {
        if (!guard.MayList(node) || !guard.Shows(Encoding.UTF8.GetString(tree.PathOf(node))))
            return null;
        var data = tree.DataOf(node);
        var (parent, name) = (Encoding.UTF8.GetString(tree.PathOf(tree[node].Parent)), Encoding.UTF8.GetString(tree.NameOf(node)));
        return RecipeKind.Of(parent, name, data) is { } kind
            ? new Ephemeral(kind, parent, name, tree[node].Ctime, data[..Math.Min(data.Length, MaxData)].ToArray())
            : null;
    }

    // The beginning of the data, if it is a line of text.
    private static string? Says(byte[] data)
    {
        const int Max = 60;
        var text = Encoding.UTF8.GetString(data);
        if (text.Length == 0 || text.Any(letter => char.IsControl(letter) || letter == '\uFFFD'))
            return null;
        return text.Length > Max ? text[..Max] + "…" : text;
    }

    private sealed record Ephemeral(RecipeKind Kind, string Parent, string Name, long Since, byte[] Data)
    {
        public long Session { get; init; }

        public long Czxid { get; init; }
    }
}
