using System.Diagnostics;
using Quoll.Embedded;

namespace Quoll.Tests.Embedded;

public sealed class PoolWatchTests
{
    [Theory]
    [InlineData(0, 0.1, 10, 74)]
    [InlineData(0, 0.1, 590, 600)]
    [InlineData(1, 0.1, 10, 0)]
    [InlineData(0, 0.9, 10, 0)]
    public void The_pool_gets_threads_only_while_it_is_blocked_and_only_up_to_a_ceiling(
        int completedItems, double shareOfProcessors, int threads, int minimum)
    {
        var used = TimeSpan.FromSeconds(shareOfProcessors * Environment.ProcessorCount);
        var aSecondLater = new PoolWatch.Work(Stopwatch.Frequency, completedItems, used);

        Assert.Equal(minimum, PoolWatch.MinimumFor(default, aSecondLater, threads));
    }
}
