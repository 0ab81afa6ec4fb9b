using Quoll.Protocol;

namespace Quoll.Tools.Subtrees;

/// <summary>The copy of a <see cref="SignedPath"/> is not signed, and so would stay for good.</summary>
internal static class LockPaths
{
    /// <summary>Leaves out each signed path that has no other znode below it.</summary>
    /// <param name="znodes">The znodes that are to be copied, in the order of a walk.</param>
    /// <param name="describe">Returns a znode's path, and whether it is signed.</param>
    /// <param name="onOmitted">Is called for each path that is left out.</param>
    public static async IAsyncEnumerable<T> WithoutLockPaths<T>(
        this IAsyncEnumerable<T> znodes, Func<T, (string Path, bool IsSigned)> describe, Action? onOmitted = null)
    {
        List<T> above = [];
        await foreach (var znode in znodes)
        {
            var (path, isSigned) = describe(znode);
            for (; above is [.., var last] && !ZnodePath.IsWithin(path, describe(last).Path); onOmitted?.Invoke())
                above.RemoveAt(above.Count - 1);
            above.Add(znode);
            if (isSigned)
                continue;
            foreach (var each in above)
                yield return each;
            above.Clear();
        }

        above.ForEach(_ => onOmitted?.Invoke());
    }

    public static string Describe(int omitted) =>
        $"{Plural.Of(omitted, "path of a lock or election is", "paths of locks or elections are")} left out: "
        + "the next contender creates such a path again.";
}
