namespace Quoll.Client.Requests;

/// <summary>
/// Pipelines many reads within the client's <see cref="ReadWindow"/>. Reads are sent, and their results returned, in
/// the order of the items. The function that reads one item must not use these methods.
/// </summary>
internal static class ParallelReads
{
    /// <summary>An estimate for each name in a list of children.</summary>
    private const int BytesOfName = 64;

    /// <summary>So many sizes are read before their data, so that no size is very old when it is used.</summary>
    private const int SizesAtOnce = 2 * ReadWindow.MaxReads;

    /// <summary>
    /// Reads znodes of any size. It first asks for their sizes, unless they are so few that the window has room for the
    /// largest. A size is only a hint: each item is read, whatever its stat says.
    /// </summary>
    public static async IAsyncEnumerable<(TItem Item, TResult Read)> ReadZnodesAsync<TItem, TResult>(
        this IRequester requester, IEnumerable<TItem> items, Func<TItem, string> pathOf,
        Func<TItem, Task<TResult>> read, int max = ReadWindow.MaxReads)
    {
        foreach (var some in items.Chunk(SizesAtOnce))
        {
            var sized = new List<(TItem Item, long? Bytes)>(some.Length);
            if (some.Length <= ReadWindow.MaxUnsized && requester.Client.ReadWindow.HasRoomForUnsized(some.Length))
            {
                sized.AddRange(some.Select(item => (item, (long?)null)));
            }
            else
            {
                var sizes = requester.RequestShortAsync(some, item => SizeAsync(requester, pathOf(item)), max);
                await foreach (var size in sizes.ConfigureAwait(false))
                    sized.Add(size);
            }

            var reads = requester.ReadSizedAsync(
                sized.ToAsyncEnumerable(), each => each.Bytes, each => read(each.Item), max);
            await foreach (var (each, result) in reads.ConfigureAwait(false))
                yield return (each.Item, result);
        }
    }

    /// <summary>Makes requests whose replies have little more than a stat.</summary>
    public static IAsyncEnumerable<(TItem Item, TResult Read)> RequestShortAsync<TItem, TResult>(
        this IRequester requester, IEnumerable<TItem> items, Func<TItem, Task<TResult>> request,
        int max = ReadWindow.MaxReads) =>
        requester.ReadSizedAsync(items.ToAsyncEnumerable(), static _ => 0, request, max);

    /// <summary>
    /// Reads items whose sizes the caller knows. At most <paramref name="max"/> results, and about as many bytes as the
    /// window has, wait for the caller. An item that is late or fails does not hold back those before it.
    /// </summary>
    public static async IAsyncEnumerable<(TItem Item, TResult Read)> ReadSizedAsync<TItem, TResult>(
        this IRequester requester, IAsyncEnumerable<TItem> items, Func<TItem, long?> bytesOf,
        Func<TItem, Task<TResult>> read, int max = ReadWindow.MaxReads)
    {
        var (window, source) = (requester.Client.ReadWindow, items.GetAsyncEnumerator());
        await using var ending = source.ConfigureAwait(false);
        var requested = new Queue<(TItem Item, long Bytes, Task<TResult> Read)>();
        var (next, held) = (source.MoveNextAsync().AsTask(), 0L);
        try
        {
            while (requested.Count > 0 || await next.ConfigureAwait(false))
            {
                while (MayRequest())
                {
                    // A loop that has results to return does not wait for room: its own reads will make some.
                    var share = new ReadWindow.Share(requester.Client, bytesOf(source.Current));
                    if (requested.Count == 0)
                        await window.TakeAsync(share, requester).ConfigureAwait(false);
                    else if (!window.TryTake(share))
                        break;
                    requested.Enqueue((source.Current, share.Bytes, window.RunAsync(share, read, source.Current)));
                    (next, held) = (source.MoveNextAsync().AsTask(), held + share.Bytes);
                }

                var first = requested.Dequeue();
                held -= first.Bytes;
                yield return (first.Item, await first.Read.ConfigureAwait(false));
            }
        }
        finally
        {
            Abandon(requested.Select(each => each.Read));

            // An enumerator cannot be disposed of while it moves.
            await IgnoreAsync(next).ConfigureAwait(false);
        }

        bool MayRequest() => next is { IsCompletedSuccessfully: true, Result: true }
            && requested.Count < max && held < ReadWindow.MaxBytes;
    }

    private static async Task<long?> SizeAsync(IRequester requester, string path)
    {
        try
        {
            var found = await requester.ExistsAsync(path).ConfigureAwait(false);
            return found is { } stat ? stat.DataLength + ((long)BytesOfName * stat.NumChildren) : 0;
        }
        catch (NoAuthException)
        {
            // The read will be refused too, and its caller decides what that means.
            return 0;
        }
    }

    // The caller has stopped, or has the first failure. The others must not reach the host as unobserved exceptions.
    private static void Abandon(IEnumerable<Task> reads)
    {
        foreach (var read in reads)
            _ = IgnoreAsync(read);
    }

    private static async Task IgnoreAsync(Task task) =>
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
