using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Recipes;

namespace Quoll.Interop.Recipes;

[Trait("server", "Quoll")]
public sealed class FullServerTests
{
    [Fact]
    public async Task A_registration_waits_until_the_server_has_room()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, "treeSizeLimitInKb=1024");
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var data = new byte[600_000];
        await client.CreateAsync("/filler", data);
        var before = await MarkAsync();

        await using var registration = new EphemeralRegistration(client, "/me", data);

        // A refused change takes a zxid, too.
        await Deadline.UntilAsync(TimeSpan.FromMinutes(1), "a refusal", async () => await MarkAsync() > ++before);
        Assert.Null(await client.ExistsAsync("/me"));
        await client.DeleteAsync("/filler");
        await registration.WhenRegisteredAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));

        async Task<long> MarkAsync() => (await client.SetAsync("/", ReadOnlyMemory<byte>.Empty)).Mzxid;
    }
}
