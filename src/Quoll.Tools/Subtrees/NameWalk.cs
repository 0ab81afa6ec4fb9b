namespace Quoll.Tools.Subtrees;

/// <summary>Walks a subtree by name, each parent before its children. The caller decides how znodes are read.</summary>
internal static class NameWalk
{
    /// <param name="root">Reads the root.</param>
    /// <param name="childrenOf">Reads a znode's children, after the caller has seen the znode. Null for a leaf.</param>
    public static async IAsyncEnumerable<T> RunAsync<T>(
        IAsyncEnumerable<T> root, Func<T, IAsyncEnumerable<T>?> childrenOf)
    {
        var open = new Stack<IAsyncEnumerator<T>>([root.GetAsyncEnumerator()]);
        try
        {
            while (open.TryPeek(out var siblings))
            {
                if (!await siblings.MoveNextAsync())
                {
                    await open.Pop().DisposeAsync();
                    continue;
                }

                yield return siblings.Current;
                if (childrenOf(siblings.Current) is { } children)
                    open.Push(children.GetAsyncEnumerator());
            }
        }
        finally
        {
            while (open.TryPop(out var unfinished))
                await unfinished.DisposeAsync();
        }
    }
}
