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
    [InlineData(4, null, 2.66)]
    [InlineData(5, null, 3.33)]
    [InlineData(30, null, 28)]
    [InlineData(10, 9.0, 5)]
    public void A_third_of_the_lease_remains_when_the_client_leaves_a_silent_server(
        int timeout, double? margin, double lease)
    {
        var given = margin is { } seconds ? TimeSpan.FromSeconds(seconds) : default(TimeSpan?);
        var driver = new MachineDriver(options => options with { LeaseMargin = given }).Connect(timeout: timeout);

        driver.Pass(lease * 0.65);
        Assert.False(driver.Dropped);
        driver.Pass(lease * 0.03);

        Assert.True(driver.Dropped);
    }

    [Fact]
    public void A_callback_within_the_lapse_may_wait_for_a_thread_that_ends_a_hold()
    {
        var session = new ZooKeeperSession(
            1, [], TimeSpan.Zero, TimeSpan.Zero, TimeProvider.System, Stopwatch.GetTimestamp())
        {
            Callbacks = new Callbacks(NullLogger.Instance, CallbackPlace.Inline),
        };
        var (first, second, last) = (session.Hold(), session.Hold(), session.Hold());
        var (hasEnded, isLastLost) = (false, false);
        first.Lost.Register(() =>
        {
            var other = new Thread(second.Lose);
            other.Start();
            hasEnded = other.Join(TimeSpan.FromSeconds(30));
            session.CheckLease();
            isLastLost = last.Lost.IsCancellationRequested;
        });

        session.CheckLease();

        Assert.True(hasEnded);
        Assert.True(isLastLost);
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
