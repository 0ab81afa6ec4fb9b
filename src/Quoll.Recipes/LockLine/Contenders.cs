using System.Text;
using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.LockLine;

/// <summary>Reads the contenders of a queue for callers that inspect it.</summary>
internal static class Contenders
{
    public static ValueTask<IReadOnlyList<LockContender>> ListAsync(Retry retry, string path, QueueKind recipe) =>
        retry.InOneSessionAsync(inSession => ListInSessionAsync(inSession, path, recipe));

    public static LockContender Of(Znode znode, string path, bool isHolder) => new(
        Encoding.UTF8.GetString(znode.Data), path, DateTimeOffset.FromUnixTimeMilliseconds(znode.Stat.Ctime),
        znode.Stat.EphemeralOwner, isHolder);

    private static async ValueTask<IReadOnlyList<LockContender>> ListInSessionAsync(
        Retry retry, string path, QueueKind recipe)
    {
        string[] seen = [.. QueueOrder.SeenBy(recipe, await retry.ListAsync(path).ConfigureAwait(false))];
        var filter = new ContenderFilter(retry.Client, path);
        var names = await filter.ApplyAsync(seen, retry.Cancellation).ConfigureAwait(false);
        var (line, order) = (QueueOrder.Sorted(names), new QueueOrder(names));
        var contenders = new List<LockContender>();
        var reads = retry.ReadZnodesAsync(line, NodeOf, entry => retry.TryGetAsync(NodeOf(entry)).AsTask());
        await foreach (var (entry, read) in reads.ConfigureAwait(false))
        {
            if (read is not { } znode)
                continue;
            var isHolder = order.BlockersOf(entry, recipe).All(other => IsDowngrade(entry, other));
            contenders.Add(Of(znode, NodeOf(entry), isHolder));
        }

        return contenders;

        string NodeOf(QueueEntry entry) => $"{path}/{entry.Name}";
    }

    // While Curator downgrades a write lock, the holder has a writer's and a reader's znode with the same number.
    private static bool IsDowngrade(QueueEntry one, QueueEntry other) =>
        one.Number == other.Number && one.Kind != other.Kind && !SpentNumbers.IsSpent(one.Name);
}
