using Quoll.Server.Host;

namespace Quoll.Tests.Server;

public sealed class HeapTrimmerTests
{
    private const long MB = 1024 * 1024;

    [Theory]
    [InlineData(700, 10, 0, true)]      // after a burst
    [InlineData(100, 50, 0, false)]     // little to gain
    [InlineData(700, 600, 0, false)]    // the tree needs it
    [InlineData(700, 10, 690, false)]   // the last collection left as much: something else needs it
    [InlineData(900, 10, 690, true)]
    public void Memory_is_collected_when_most_of_it_is_not_needed(long committed, long tree, long committedAfter, bool collects) =>
        Assert.Equal(collects, HeapTrimmer.IsWorthIt(committed * MB, tree * MB, committedAfter * MB));
}
