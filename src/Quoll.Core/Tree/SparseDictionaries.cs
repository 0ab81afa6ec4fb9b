namespace Quoll.Core.Tree;

/// <summary>Returns the memory of dictionaries, which never shrink by themselves.</summary>
internal static class SparseDictionaries
{
    private const int KeptCapacity = 4096;

    /// <summary>Removes a key, and shrinks a mostly empty dictionary. That costs less than its growth.</summary>
    public static void RemoveAndShrink<TKey, TValue>(this Dictionary<TKey, TValue> dictionary, TKey key)
        where TKey : notnull
    {
        dictionary.Remove(key);
        if (dictionary.EnsureCapacity(0) > Math.Max(4L * dictionary.Count, KeptCapacity))
            dictionary.TrimExcess();
    }
}
