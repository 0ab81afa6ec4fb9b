using Quoll.Cli;

namespace Quoll.Tests.Cli;

public sealed class QueueCommandTests
{
    [Theory]
    [InlineData(1699999999999, "stays delayed until 2023-11-14 22:13:20Z")]
    [InlineData(1700000000000, "is ready for another attempt")]
    public void A_retried_item_is_called_ready_only_after_its_delay(long now, string expected)
    {
        const string Name = "entry-100-1700000000000-0000000007";

        var text = QueueBulk.DescribeRetry(Name, Name, DateTimeOffset.FromUnixTimeMilliseconds(now));

        Assert.Equal($"{Name} {expected}", text);
    }
}
