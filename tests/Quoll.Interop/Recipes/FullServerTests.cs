using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Recipes;

namespace Quoll.Interop.Recipes;

/// <summary>Recipes in the background, while the tree is larger than its limit.</summary>
[Trait("server", "Quoll")]
public sealed class FullServerTests : IAsyncLifetime
{
    private const string LongSessions = "minSessionTimeout=60000\nmaxSessionTimeout=60000";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private ServerProcess _server = null!;
    private ZooKeeperClient _client = null!;
    private long _fullSince;

    public async ValueTask InitializeAsync()
    {
        _server = await ServerProcess.StartAsync(ServerKind.Quoll, LongSessions);
        _client = await ZooKeeperClient.ConnectAsync(_server.Address);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task A_registration_waits_until_the_server_has_room()
    {
        await FillAsync();

        await using var registration = new EphemeralRegistration(_client, "/me", new byte[1]);

        await WaitsForRoomAsync(registration.WhenRegisteredAsync().AsTask());
    }

    [Fact]
    public async Task A_latch_waits_until_the_server_has_room()
    {
        await FillAsync();

        await using var latch = new LeaderLatch(_client, "/leader");

        await WaitsForRoomAsync(latch.WaitAsync().AsTask());
    }

    [Fact]
    public async Task The_observer_of_a_missing_value_waits_until_the_server_has_room()
    {
        await FillAsync();

        await WaitsForRoomAsync(new SharedValue(_client, "/value").ObserveAsync().FirstAsync().AsTask());
    }

    [Fact]
    public async Task A_new_member_of_a_partition_group_waits_until_the_server_has_room()
    {
        await FillAsync();

        var joining = new PartitionGroup(_client, "/work", partitions: 1).JoinAsync("a").AsTask();

        await WaitsForRoomAsync(joining);
        await using var member = await joining;
        Assert.False((await member.TakeAsync().FirstAsync().AsTask().WaitAsync(Patience)).IsLost);
    }

    [Fact]
    public async Task A_member_keeps_its_partition_while_it_cannot_take_another()
    {
        var group = new PartitionGroup(_client, "/work", partitions: 2);
        var other = await group.JoinAsync("a");
        await using var member = await group.JoinAsync("b");
        var leases = member.TakeAsync().GetAsyncEnumerator();
        var kept = await NextAsync();
        await FillAsync();

        await other.DisposeAsync();

        var taken = NextAsync();
        await WaitsForRoomAsync(taken);
        Assert.NotEqual(kept.Partition, (await taken).Partition);
        Assert.False(kept.IsLost);
        await leases.DisposeAsync();

        async Task<PartitionLease> NextAsync()
        {
            Assert.True(await leases.MoveNextAsync().AsTask().WaitAsync(Patience));
            return leases.Current;
        }
    }

    private async Task FillAsync()
    {
        await _client.CreateAsync("/ballast", new byte[600_000]);
        await _client.CreateAsync("/filler", new byte[600_000]);
        await _server.StopAsync();
        await _server.UntilAsync("the client has left", () => _client.State.State != ConnectionState.Connected);
        _server.Configure([LongSessions, "treeSizeLimitInKb=1024"]);
        await _server.StartAsync();
        await _server.UntilAsync("the client is back", () => _client.State.State == ConnectionState.Connected);
        _fullSince = await MarkAsync();
    }

    // A refused change takes a zxid, too.
    private async Task WaitsForRoomAsync(Task waiting)
    {
        const int Refusals = 5;
        var enough = _fullSince + Refusals;
        await Deadline.UntilAsync(
            Patience, "some refusals", async () => waiting.IsCompleted || await MarkAsync() > ++enough);
        Assert.False(waiting.IsCompleted, $"{waiting.Exception}");
        await _client.DeleteAsync("/filler");
        await waiting.WaitAsync(Patience);
    }

    private async Task<long> MarkAsync() => (await _client.SetAsync("/", ReadOnlyMemory<byte>.Empty)).Mzxid;
}
