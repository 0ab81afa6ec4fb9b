using System.Text;
using Quoll.Client;

namespace Quoll.Recipes.Queueing;

/// <summary>Reads the contenders of a queue for callers that inspect it.</summary>
internal static class Contenders
{
    public static async ValueTask<IReadOnlyList<LockContender>> ListAsync(
        ZooKeeperClient client, string path, QueueKind recipe, CancellationToken cancellation)
    {
        var children = await client.RepeatAsync(token => client.TryGetChildrenAsync(path, token), cancellation).ConfigureAwait(false);
        string[] seen = [.. QueueOrder.SeenBy(recipe, children?.Names ?? [])];
        var names = await new ContenderFilter(client, path).ApplyAsync(seen, cancellation).ConfigureAwait(false);
        var contenders = new List<LockContender>();
        foreach (var entry in QueueOrder.Sorted(names))
        {
            var node = $"{path}/{entry.Name}";
            var read = await client.RepeatAsync(token => client.TryGetAsync(node, token), cancellation).ConfigureAwait(false);
            if (read is not { } znode)
                continue;
            contenders.Add(Of(znode, node, QueueOrder.Of(names, entry.Name).IsTurn));
        }

        return contenders;
    }

    public static LockContender Of(Znode znode, string path, bool isHolder) => new(
        Encoding.UTF8.GetString(znode.Data), path, DateTimeOffset.FromUnixTimeMilliseconds(znode.Stat.Ctime),
        znode.Stat.EphemeralOwner, isHolder);
}
