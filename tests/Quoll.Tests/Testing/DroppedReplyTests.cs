using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Tests.Testing;

/// <summary>A basic operation matches the variants that the client sends.</summary>
public sealed class DroppedReplyTests
{
    [Theory]
    [InlineData(CreateMode.Persistent)]
    [InlineData(CreateMode.EphemeralSequential)]
    [InlineData(CreateMode.Container)]
    [InlineData(CreateMode.PersistentTtl)]
    public async Task Create_matches_each_kind_of_create(CreateMode mode)
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        var options = new CreateOptions { Mode = mode };
        if (mode == CreateMode.PersistentTtl)
            options = options with { Ttl = TimeSpan.FromHours(1) };
        zk.Faults.DropNextReply(OpCode.Create);

        await Assert.ThrowsAsync<ConnectionLossException>(async () => await client.CreateAsync("/a", "data", options));
    }

    [Fact]
    public async Task GetChildren_matches_the_listing_of_the_client()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await client.GetChildrenAsync("/");
        var connected = client.State;
        zk.Faults.DropNextReply(OpCode.GetChildren);

        // The client repeats the read on a new connection.
        await client.GetChildrenAsync("/");

        Assert.NotSame(connected, client.State);
    }
}
