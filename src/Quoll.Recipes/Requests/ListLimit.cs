namespace Quoll.Recipes.Requests;

/// <summary>
/// The most names that a list may have. A reply arrives whole, and takes about 150 bytes of the heap for each name. So
/// a reader of a backlog first takes the number of children from the parent's stat.
/// </summary>
internal static class ListLimit
{
    /// <summary>Twice the default limit of a queue. Such a list takes 3 MB, and is read in a moment.</summary>
    public const int Short = 20_000;

    /// <summary>For a list that its reader can do without. Three take less than a quarter of the heap.</summary>
    public static int Optional => Math.Max(Short, NamesInHeap(bytesForEach: 2000));

    /// <summary>For a command that needs the whole list, and has the process to itself.</summary>
    public static int Required => Math.Max(Short, NamesInHeap(bytesForEach: 250));

    private static int NamesInHeap(int bytesForEach) =>
        int.CreateSaturating(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / bytesForEach);
}
