using System.Text;
using Quoll.Cli;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Tests.Cli;

public sealed class PartitionsCommandTests
{
    [Fact]
    public void Scattered_partitions_are_shortened_and_a_long_range_is_not()
    {
        int[] scattered = [.. Enumerable.Range(0, 1024).Select(number => 2 * number)];
        PartitionOwner[] owners = [new("a", scattered, 1), new("b", [.. Enumerable.Range(2048, 2048)], 2)];
        var assignment = new Znode(Encoding.UTF8.GetBytes("4096\n"), default);
        var status = new PartitionStatus(DateTimeOffset.UnixEpoch, owners, [], assignment);

        var lines = PartitionsCommand.ToText("/g", status).Split('\n');

        Assert.Contains(" 1,3,5,7,9,11,13,15 and 1016 more ", lines[1], StringComparison.Ordinal);
        Assert.EndsWith(" 0,2,4,6,8,10,12,14 and 1016 more", lines[^2], StringComparison.Ordinal);
        Assert.EndsWith(" 2048-4095", lines[^1], StringComparison.Ordinal);
    }
}
