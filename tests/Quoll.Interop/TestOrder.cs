using Xunit.Sdk;
using Xunit.v3;

namespace Quoll.Interop;

/// <summary>
/// Tests with a time limit, and tests that count what the shared servers do. They run one after the other, after all others.
/// <c>test.sh</c> runs the unit tests beside them, since they leave the processors mostly idle.
/// </summary>
[Trait("runs", "alone")]
[CollectionDefinition(nameof(Undisturbed), DisableParallelization = true)]
public sealed class Undisturbed;

/// <summary>Test classes run in parallel. Those that take minutes start first, so that none of them runs alone at the end.</summary>
internal sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] Long = [".Docs.", ".Frameworks.", ".Ensembles.", ".Samples.", ".Exchange.", ".Shell.", ".Clients."];

    // The longest come last here: xUnit queues all collections on one thread of the pool, and that thread starts with the last one.
    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection =>
        [.. testCollections.OrderByDescending(PlaceOf).ThenBy(collection => collection.TestCollectionDisplayName, StringComparer.Ordinal)];

    private static int PlaceOf<TTestCollection>(TTestCollection collection)
        where TTestCollection : ITestCollection
    {
        var place = Array.FindIndex(Long, part => collection.TestCollectionDisplayName.Contains(part, StringComparison.Ordinal));
        return place < 0 ? Long.Length : place;
    }
}
