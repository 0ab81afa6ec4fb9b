using Quoll.Tools.StatusClient;

namespace Quoll.Tests.Admin;

public class RecentNumbersTests
{
    [Fact]
    public void A_disk_that_has_become_slow_is_seen_at_once()
    {
        var recent = new RecentNumbers();
        Assert.Null(Ask(0, 0, 1_000_000));
        Assert.Equal(1, Ask(1000, 1000, 1_010_000));
        Assert.Equal(50, Ask(1010, 1500, 1_020_000));

        // Nothing new is known: the last average counts. After a restart, the server counts anew.
        Assert.Equal(50, Ask(1011, 1501, 1_021_000));
        Assert.Equal(50, Ask(1010, 1500, 1_030_000));
        Assert.Equal(2, Ask(10, 20, 1_040_000));

        double? Ask(int count, int sum, long now)
        {
            var numbers = new MonitorNumbers([("zk_cnt_fsynctime", count), ("zk_sum_fsynctime", sum)]);
            return recent.AverageOf("zk1", numbers, now, "fsynctime");
        }
    }

    [Fact]
    public void An_idle_server_has_no_latency_but_one_with_outstanding_requests_keeps_its_last()
    {
        var recent = new RecentNumbers();
        Assert.Equal(500, Ask(0, 1_000_000));
        Assert.Equal(500, Ask(0, 1_015_000));
        Assert.Equal(500, Ask(1, 1_020_000));
        Assert.Null(Ask(0, 1_025_000));

        double? Ask(int outstanding, long now) => recent.Of("zk1", new(
            [("zk_cnt_readlatency", 2), ("zk_sum_readlatency", 1000), ("zk_outstanding_requests", outstanding)]),
            now)["zk_avg_latency"];
    }

    [Fact]
    public void Recent_waits_are_sorted_by_their_time_without_the_short_ones()
    {
        var recent = new RecentNumbers();
        Assert.Empty(recent.WaitsOf("zk1", [("disk", 9000), ("quorum", 0), ("busy", 0)], 1_000_000));

        var waits = recent.WaitsOf("zk1", [("disk", 9100), ("quorum", 700), ("busy", 99)], 1_030_000);

        Assert.Equal([new WaitAnswer("quorum", 700), new WaitAnswer("disk", 100)], waits);
    }

    [Fact]
    public void The_age_of_the_last_refusal_begins_whenever_the_total_changes()
    {
        var recent = new RecentNumbers();
        Assert.Equal(0, Ask(7, 1_000_000));
        Assert.Equal(7200, Ask(7, 8_200_000));
        Assert.Equal(0, Ask(8, 8_205_000));

        // The clock is set back, and then srst resets the total.
        Assert.Equal(0, Ask(8, 8_000_000));
        Assert.Null(Ask(0, 8_300_000));

        double? Ask(int count, long now)
        {
            var numbers = recent.WithLastRefusal(new([("zk_connection_rejected", count)]), now);
            Assert.Equal(count, numbers["zk_connection_rejected"]);
            return numbers[RecentNumbers.SinceRefusal];
        }
    }

    [Fact]
    public void Only_the_last_minute_counts()
    {
        var recent = new RecentNumbers();
        Assert.Equal(0, Ask(500, 1_000_000));
        Assert.Equal(40, Ask(540, 1_030_000));
        Assert.Equal(0, Ask(540, 1_095_000));
        Assert.Equal(0, Ask(3, 1_100_000));

        double Ask(int count, long now) =>
            recent.GrowthOf("zk1", new([("zk_stale_sessions_expired", count)]), now, "zk_stale_sessions_expired");
    }
}
