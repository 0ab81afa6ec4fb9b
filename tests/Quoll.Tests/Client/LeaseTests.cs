using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Client;
using Quoll.Client.Session;

namespace Quoll.Tests.Client;

public sealed class LeaseTests
{
    [Fact]
    public void The_client_stops_reading_for_a_tenth_of_the_timeout_and_less_if_answers_are_late()
    {
        var driver = new MachineDriver().Connect(timeout: 10);
        Assert.Equal(1, driver.Machine.ReadPause.TotalSeconds, precision: 1);

        driver.Pass(4.5);

        Assert.Equal(0.5, driver.Machine.ReadPause.TotalSeconds, precision: 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_thread_goes_on_before_a_lapsed_lease_has_cancelled_its_tokens(bool hasThreads)
    {
        var callbacks = new Callbacks(NullLogger.Instance, hasThreads ? CallbackPlace.OwnThreads : CallbackPlace.Pool);
        for (var round = 0; round < 300; round++)
        {
            var session = new ZooKeeperSession(
                1, [], TimeSpan.Zero, TimeSpan.Zero, TimeProvider.System, Stopwatch.GetTimestamp())
            {
                Callbacks = callbacks,
            };
            var holds = Enumerable.Range(0, 100).Select(_ => session.Hold()).ToList();
            using var together = new Barrier(2);
            var cancelled = new bool[2];

            Parallel.For(0, 2, thread =>
            {
                together.SignalAndWait();
                session.CheckLease();
                cancelled[thread] = holds[^1].Lost.IsCancellationRequested;
            });

            Assert.Equal([true, true], cancelled);
        }
    }
}
