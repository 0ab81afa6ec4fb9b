using System.Diagnostics;
using Quoll.Recipes;
using Quoll.Recipes.LockLine;

namespace Quoll.Tests.Recipes;

/// <summary>The order of contenders, determined from the names of their znodes alone.</summary>
public sealed class QueueOrderTests
{
    [Theory]
    [InlineData("_c_5f0c-lock-0000000007", 7)]
    [InlineData("5f0c__lock__0000000007", 7)]
    [InlineData("_c_5f0c-lock-2147483647", int.MaxValue)]
    [InlineData("_c_5f0c-lock--2147483648", int.MinValue)]
    [InlineData("_c_5f0c-lock--000000005", -5)]
    public void The_number_of_a_name_is_read_as_servers_write_it_kazoo_730(string name, int number)
    {
        Assert.True(QueueEntry.TryParse(name, out var entry));
        Assert.Equal(number, entry.Number);
    }

    [Theory]
    [InlineData("somebody-elses")]
    [InlineData("_c_5f0c-lock-7")]
    [InlineData("_c_5f0c-lock-00000000x7")]
    [InlineData("_c_5f0c-lock-99999999999")]
    public void Other_names_have_no_place_in_a_queue(string name) => Assert.False(QueueEntry.TryParse(name, out _));

    [Fact]
    public void The_smallest_number_comes_after_the_largest_kazoo_730()
    {
        var standing = PositionAmong(
            ["a-lock-2147483646", "b-lock-2147483647", "c-lock--2147483648"], "c-lock--2147483648");

        Assert.Equal("b-lock-2147483647", standing.Blocker);
        Assert.Equal(2, standing.Position);
    }

    [Fact]
    public void Readers_do_not_wait_for_writers_that_came_later_kazoo_649()
    {
        string[] names = ["r__READ__0000000001", "w__WRIT__0000000002", "s__READ__0000000003"];

        Assert.True(PositionAmong(names, names[0]).IsTurn);
        Assert.Equal(names[0], PositionAmong(names, names[1]).Blocker);
        Assert.Equal(names[1], PositionAmong(names, names[2]).Blocker);
    }

    [Fact]
    public void A_znode_that_is_missing_in_the_list_has_no_place_CURATOR_307() =>
        Assert.False(PositionAmong(["a-lock-0000000001"], "b-lock-0000000002").IsThere);

    [Fact]
    public void In_an_exclusive_queue_each_contender_waits_for_the_one_before_it()
    {
        var random = new Random(7);
        for (var round = 0; round < 200; round++)
        {
            var start = random.Next();
            var names = Enumerable.Range(0, random.Next(1, 30))
                .Select(i => QueueEntry.Prefix((NameStyle)random.Next(2), QueueKind.Exclusive, Guid.NewGuid()) + Written(start + i))
                .ToArray();
            var shuffled = names.ToArray();
            random.Shuffle(shuffled);

            Assert.Null(PositionAmong(shuffled, names[0]).Blocker);
            for (var i = 1; i < names.Length; i++)
                Assert.Equal(names[i - 1], PositionAmong(shuffled, names[i]).Blocker);
        }
    }

    [Fact]
    public void Leases_go_to_the_first_contenders()
    {
        string[] names = ["a-lease-0000000001", "b-lease-0000000002", "c-lease-0000000003"];

        Assert.True(PositionAmong(names, names[1], leases: 2).IsTurn);
        Assert.False(PositionAmong(names, names[2], leases: 2).IsTurn);
    }

    [Theory]
    [InlineData("-lock-")]
    [InlineData("__READ__")]
    public void All_contenders_of_a_long_line_find_their_positions_without_a_pass_for_each(string marker)
    {
        // With a pass for each, this would take 9e10 steps.
        string[] names = ["w__WRIT__0000000000", .. Enumerable.Range(1, 300_000).Select(at => marker + Written(at))];
        var (order, began) = (new QueueOrder(names), Stopwatch.GetTimestamp());

        for (var at = 1; at < names.Length; at++)
        {
            var blocker = order.PositionOf(names[at], QueueKind.Exclusive).Blocker;
            Assert.Same(names[marker == "-lock-" ? at - 1 : 0], blocker);
            Assert.True(Stopwatch.GetElapsedTime(began) < TimeSpan.FromMinutes(1), "The positions take too long.");
        }
    }

    [Fact]
    public void A_position_has_the_nearest_blockers_also_among_equal_and_distant_numbers()
    {
        var random = new Random(7);
        string[] markers = ["-lock-", "__READ__", "__WRIT__", "-latch-"];
        int[] centres = [0, 1 << 30, int.MaxValue, -(1 << 30)];
        for (var round = 0; round < 2000; round++)
        {
            string[] names = [.. Enumerable.Range(0, 6).Select(id =>
                id + markers[random.Next(4)] + Written(unchecked(centres[random.Next(4)] + random.Next(-2, 3))))];
            var (entries, order) = (QueueOrder.Sorted(names), new QueueOrder(names));
            foreach (var own in entries)
            {
                var blockers = entries.Where(other => other != own && Excludes(other.Kind, own.Kind))
                    .Where(other => other.IsBefore(own) || other.Number == own.Number)
                    .OrderBy(other => unchecked((uint)(own.Number - other.Number))).ToList();

                var standing = order.PositionOf(own.Name, own.Kind);

                Assert.Equal((true, Math.Min(blockers.Count, 3)), (standing.IsThere, standing.Position));
                Assert.Equal(
                    blockers.FirstOrDefault().Number, blockers.Find(other => other.Name == standing.Blocker).Number);
                Assert.Equal(blockers is [], standing.IsTurn);
            }
        }

        static bool Excludes(QueueKind other, QueueKind own) => other == QueueKind.Latch
            ? own == QueueKind.Latch
            : (other, own) != (QueueKind.Shared, QueueKind.Shared);
    }

    private static QueuePosition PositionAmong(string[] names, string ours, int leases = 1) =>
        new QueueOrder(names).PositionOf(ours, QueueKind.Exclusive, leases);

    // Like String.format("%010d") in Java.
    private static string Written(int number) =>
        number < 0 ? "-" + (-(long)number).ToString("D9", System.Globalization.CultureInfo.InvariantCulture)
            : number.ToString("D10", System.Globalization.CultureInfo.InvariantCulture);
}
