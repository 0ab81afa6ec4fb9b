using System.Text;
using Quoll.Client;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.LockLine;

/// <summary>Reads the contenders of a queue for callers that inspect it.</summary>
internal static class Contenders
{
    public static async ValueTask<IReadOnlyList<LockContender>> ListAsync(
        ZooKeeperClient client, string path, QueueKind recipe, CancellationToken cancellation)
    {
        await client.RetryForever(cancellation).GetSessionAsync().ConfigureAwait(false);
        var children = await client.RetryInSession(cancellation).ListAsync(path).ConfigureAwait(false);
        string[] seen = [.. QueueOrder.SeenBy(recipe, children)];
        var names = await new ContenderFilter(client, path).ApplyAsync(seen, cancellation).ConfigureAwait(false);
        var contenders = new List<LockContender>();
        var (line, order) = (QueueOrder.Sorted(names), new QueueOrder(names));
        foreach (var entry in line)
        {
            var node = $"{path}/{entry.Name}";
            var read = await client.RetryInSession(cancellation).TryGetAsync(node).ConfigureAwait(false);
            if (read is not { } znode)
                continue;
            var isHolder = order.BlockersOf(entry, recipe).All(other => IsDowngrade(entry, other));
            contenders.Add(Of(znode, node, isHolder));
        }

        return contenders;
    }

    public static LockContender Of(Znode znode, string path, bool isHolder) => new(
        Encoding.UTF8.GetString(znode.Data), path, DateTimeOffset.FromUnixTimeMilliseconds(znode.Stat.Ctime),
        znode.Stat.EphemeralOwner, isHolder);

    // While Curator downgrades a write lock, the holder has a writer's and a reader's znode with the same number.
    private static bool IsDowngrade(QueueEntry one, QueueEntry other) =>
        one.Number == other.Number && one.Kind != other.Kind && !SpentNumbers.IsSpent(one.Name);
}
