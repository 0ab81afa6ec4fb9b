using Quoll.Core;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Requests;

public sealed class ReaperTests
{
    private readonly PeerDriver _driver = new(new PeerOptions { ExtendedTypesEnabled = true });
    private readonly TestClient _client;

    public ReaperTests() => _client = _driver.Connect();

    [Fact]
    public void A_container_is_deleted_after_its_last_child()
    {
        _client.Do(Ask.CreateContainer("/used"));
        _client.Do(Ask.Create("/used/child"));
        _client.Do(Ask.CreateContainer("/fresh"));
        _client.Do(Ask.Exists("/used", watch: true));
        PassAndPing(61_000);
        Assert.True(_client.Sees("/used"));

        _client.Do(Ask.Delete("/used/child"));
        PassAndPing(61_000);

        Assert.False(_client.Sees("/used"));
        Assert.True(_client.Sees("/fresh"));
        Assert.Equal([new Seen(EventType.NodeDeleted, "/used")], _client.Events);
    }

    [Fact]
    public void An_unused_container_is_deleted_only_if_configured()
    {
        var driver = new PeerDriver(new PeerOptions { ContainerMaxNeverUsed = 100_000 });
        driver.Connect().Do(Ask.CreateContainer("/c"));
        driver.Pass(61_000);
        driver.SyncAll();
        Assert.Equal(6, driver.Peer.Introspection.ZnodeCount);

        driver.Pass(60_000);
        driver.SyncAll();
        Assert.Equal(5, driver.Peer.Introspection.ZnodeCount);
    }

    [Fact]
    public void A_TTL_node_is_deleted_after_its_time_unless_it_was_written_or_has_children()
    {
        foreach (var path in new[] { "/idle", "/written", "/parent" })
            _client.Do(Ask.CreateTtl(path, 30_000));
        _client.Do(Ask.Create("/parent/child"));
        PassAndPing(45_000);
        _client.Do(Ask.SetData("/written", "again"));
        PassAndPing(16_000);

        Assert.Equal(["parent", "written", "zookeeper"], _client.ChildrenOf("/"));
    }

    [Fact]
    public void A_znode_that_changes_before_its_pending_removal_is_kept()
    {
        _client.Do(Ask.CreateTtl("/written", 1_000));
        _client.Do(Ask.CreateTtl("/parent", 1_000));
        _client.Do(Ask.CreateTtl("/gone", 1_000));
        PassAndPing(59_750);
        _client.Send(Ask.SetData("/written", "x"));
        _client.Send(Ask.Create("/parent/child"));
        _client.Send(Ask.Delete("/gone"));
        _driver.Pass(500);

        _driver.SyncAll();

        Assert.Equal(["parent", "written", "zookeeper"], _client.ChildrenOf("/"));
    }

    [Fact]
    public void A_new_container_is_kept_though_it_replaces_one_to_be_removed()
    {
        _client.Do(Ask.CreateContainer("/c"));
        _client.Do(Ask.Create("/c/child"));
        _client.Do(Ask.Delete("/c/child"));
        PassAndPing(59_750);
        _client.Send(Ask.Delete("/c"));
        _client.Send(Ask.CreateContainer("/c"));
        _driver.Pass(500);

        _driver.SyncAll();

        Assert.True(_client.Sees("/c"));
    }

    [Fact]
    public void Removals_are_spread_over_time()
    {
        var driver = new PeerDriver(new PeerOptions { ExtendedTypesEnabled = true, ContainerMaxPerMinute = 60 });
        var client = driver.Connect();
        for (var i = 0; i < 20; i++)
            client.Do(Ask.CreateTtl($"/t{i}", 1_000));
        driver.Pass(60_000);
        driver.SyncAll();
        var left = driver.Peer.Introspection.ZnodeCount;
        Assert.InRange(left, 5 + 18, 5 + 20);

        driver.Pass(5_000);
        driver.SyncAll();
        Assert.Equal(left - 5, driver.Peer.Introspection.ZnodeCount);
    }

    [Fact]
    public void A_long_search_takes_several_steps_and_goes_on_when_its_next_znode_is_deleted()
    {
        // The search begins with the newest znode.
        _client.Do(Ask.CreateTtl("/expired", 1));
        _client.Do(Ask.CreateTtl("/next", 1));
        foreach (var batch in Enumerable.Range(0, StepWork.Limit).Chunk(4_096))
            _client.Do(Ask.Multi([.. batch.Select(number => Ask.CreateTtl($"/{number}", 1_000_000))]));
        PassAndPing(60_000);
        _driver.Jump(250);
        _driver.SyncAll();

        _client.Do(Ask.Delete("/next"));
        Assert.True(_client.Sees("/expired"));
        PassAndPing(1_000);

        Assert.False(_client.Sees("/expired"));
        Assert.Equal(5 + StepWork.Limit, _driver.Peer.Introspection.ZnodeCount);
    }

    private void PassAndPing(int milliseconds)
    {
        for (var left = milliseconds; left > 0; left -= 5_000)
        {
            _driver.Pass(Math.Min(left, 5_000));
            _client.Do(Ask.Ping);
        }
    }
}
