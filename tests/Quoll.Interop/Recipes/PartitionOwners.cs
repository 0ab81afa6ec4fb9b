using System.Globalization;
using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Recipes;

namespace Quoll.Interop.Recipes;

/// <summary>Checks what the members of the group at <c>/work</c> say that they own.</summary>
internal static class PartitionOwners
{
    private const string Members = "/work/members";

    /// <summary>Waits until the members have these numbers of partitions. Fails if two claim the same one.</summary>
    public static Task SharedAsync(ZooKeeperClient client, PartitionGroup group, params int[] counts) =>
        Deadline.UntilAsync(Faults.WaitTimeout, $"they have {string.Join(", ", counts)}", async () =>
        {
            Assert.Distinct(await ClaimedAsync(client));
            var owners = await group.GetOwnersAsync();
            return owners.Select(owner => owner.Partitions.Count).OrderDescending().SequenceEqual(counts)
                && owners.SelectMany(owner => owner.Partitions).Distinct().Count() == counts.Sum();
        });

    // Reads all members in one request. GetOwnersAsync reads one after the other, and so can see a partition at its
    // old owner and then at its new one.
    private static async Task<int[]> ClaimedAsync(ZooKeeperClient client)
    {
        if (await client.TryGetChildrenAsync(Members) is not { Names.Length: > 0 } members)
            return [];
        var batch = new ReadBatch();
        foreach (var name in members.Names)
            batch.Get($"{Members}/{name}");
        var claims = (await client.ReadManyAsync(batch)).Select(read => Faults.Text(read.Znode?.Data));
        return [.. claims.SelectMany(claim => claim.Split(',', StringSplitOptions.RemoveEmptyEntries)).SelectMany(In)];
    }

    private static IEnumerable<int> In(string range)
    {
        var ends = Array.ConvertAll(range.Split('-'), end => int.Parse(end, CultureInfo.InvariantCulture));
        return Enumerable.Range(ends[0], ends[^1] - ends[0] + 1);
    }
}
