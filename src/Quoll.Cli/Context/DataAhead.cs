using Quoll.Client.Requests;
using Quoll.Protocol;

namespace Quoll.Cli;

/// <summary>
/// The second stage of a walk that reads data. The lists have shown the lengths, so this stage stays within the
/// client's <see cref="ReadWindow"/>. Otherwise the last requests would time out behind the others on a narrow link.
/// </summary>
/// <param name="requester">The client that <paramref name="request"/> uses.</param>
/// <param name="request">Sends the requests for a path.</param>
/// <param name="budget">The most znodes that are requested ahead.</param>
internal sealed class DataAhead(IRequester requester, Func<string, RequestedContents> request, int budget)
{
    /// <summary>Walks once. Omits a znode that was deleted after its listing, and all below it.</summary>
    public async IAsyncEnumerable<Visited> WalkAsync(IAsyncEnumerable<Visited> lists)
    {
        string? deleted = null;
        var reads = requester.ReadSizedAsync(
            lists, znode => znode.Stat.DataLength, znode => request(znode.Path).AddToAsync(znode).AsTask(), budget);
        await foreach (var (znode, whole) in reads)
        {
            if (deleted is not null && ZnodePath.IsWithin(znode.Path, deleted))
                continue;
            if (whole is not null)
                yield return whole;
            else
                deleted = znode.Path;
        }
    }
}
