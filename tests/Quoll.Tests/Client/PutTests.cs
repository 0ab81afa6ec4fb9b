using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Recipes;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Client;

public sealed class PutTests : IAsyncLifetime
{
    private static readonly AclEntry[] ReadOnly = [new(Permissions.Read, "world", "anyone")];
    private static readonly AclEntry[] NoAdmin = [new(Permissions.All & ~Permissions.Admin, "world", "anyone")];
    private TestEnsemble _zk = null!;
    private ZooKeeperClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _zk = await Ensembles.StartAsync();
        _client = _zk.CreateClient();
    }

    public ValueTask DisposeAsync() => _zk.DisposeAsync();

    [Fact]
    public async Task It_creates_a_persistent_znode_with_its_parents_and_root_and_then_sets_it()
    {
        var rooted = _client.WithRoot("/shop");

        var (created, set) = (await rooted.PutAsync("/a/b", "one"), await rooted.PutAsync("/a/b", "two"));

        Assert.Equal((0, 1, 0L), (created.Version, set.Version, set.EphemeralOwner));
        Assert.Equal("two", (await _client.GetAsync("/shop/a/b")).Text);
    }

    [Fact]
    public async Task Only_a_new_znode_gets_the_ACL_and_its_parents_get_the_default()
    {
        var client = _zk.CreateClient(options => options with { DefaultAcl = NoAdmin });
        await _client.CreateAsync("/old");

        await client.PutAsync("/old", "x", ReadOnly);
        await client.PutAsync("/parent/new", "x", ReadOnly);

        Assert.Equal(AclEntry.Open, (await client.GetAclAsync("/old")).Entries);
        Assert.Equal(NoAdmin, (await client.GetAclAsync("/parent")).Entries);
        Assert.Equal(ReadOnly, (await client.GetAclAsync("/parent/new")).Entries);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_put_that_would_hide_its_data_refuses_only_an_open_znode(bool isFenced)
    {
        var client = _zk.CreateClient(options => options with { Credentials = [Credential.Digest("app", "secret")] });
        await using var held = await new DistributedLock(client, "/lock").AcquireAsync();
        await client.PutAsync("/open", "old");
        await client.PutAsync("/chosen", "old", NoAdmin);
        await client.PutAsync("/unreadable", "old", [new(Permissions.Write, "world", "anyone")]);

        await Assert.ThrowsAsync<ArgumentException>(() => PutAsync("/open"));
        foreach (var path in (string[])["/chosen", "/unreadable", "/new", "/new"])
            await PutAsync(path);

        Assert.Equal("old", (await client.GetAsync("/open")).Text);
        Assert.Equal("secret", (await client.GetAsync("/chosen")).Text);

        Task PutAsync(string path) => isFenced
            ? held.Fenced.PutAsync(path, "secret", AclEntry.Creator).AsTask()
            : client.PutAsync(path, "secret", AclEntry.Creator).AsTask();
    }

    [Fact]
    public async Task A_fenced_write_keeps_the_locks_container_and_adds_nothing_to_a_znode_that_existed()
    {
        await _client.PutAsync("/tenants/6", "");
        await _client.CommitAsync(
            new Transaction().Create("/tenants/7", default, CreateMode.Container).Set("/tenants/7", ""));
        await using var kept = await new DistributedLock(_client, "/tenants/6").AcquireAsync();
        await using var held = await new DistributedLock(_client, "/tenants/7").AcquireAsync();

        await kept.Fenced.PutAsync("/tenants/6", "x");
        await held.Fenced.CommitAsync(new Transaction().Set("/tenants/7", "x").Set("/tenants/7", ""));
        Assert.Null(await _client.ExistsAsync("/tenants/7/keep"));
        await held.Fenced.PutAsync("/tenants/7", "x");

        Assert.NotNull(await _client.ExistsAsync("/tenants/7/keep"));
        Assert.Null(await _client.ExistsAsync("/tenants/6/keep"));
    }

    [Fact]
    public async Task An_existing_znode_needs_no_permission_on_its_parent()
    {
        await _client.PutAsync("/closed/open", "one");
        await _client.SetAclAsync("/closed", ReadOnly);

        await _client.PutAsync("/closed/open", "two");

        Assert.Equal("two", (await _client.GetAsync("/closed/open")).Text);
        await Assert.ThrowsAsync<NoAuthException>(() => _client.PutAsync("/closed/new", "x").AsTask());
    }

    [Fact]
    public async Task Puts_that_race_for_a_new_znode_all_succeed()
    {
        var stats = await Task.WhenAll(Enumerable.Range(0, 20).Select(n => _client.PutAsync("/a/b", $"{n}").AsTask()));

        Assert.Equal(Enumerable.Range(0, 20), stats.Select(stat => stat.Version).Order());
    }

    [Theory]
    [InlineData(OpCode.SetData, 1)]
    [InlineData(OpCode.Create2, 0)]
    public async Task A_write_whose_reply_is_lost_is_not_repeated(OpCode lost, int version)
    {
        if (lost == OpCode.SetData)
            await _client.CreateAsync("/a");
        _zk.Faults.DropNextReply(lost);

        var error = await Assert.ThrowsAsync<ConnectionLossException>(() => _client.PutAsync("/a", "x").AsTask());

        Assert.Equal(RequestOutcome.Unknown, error.Outcome);
        await _client.SyncAsync();
        Assert.Equal(version, (await _client.GetAsync("/a")).Stat.Version);
    }

    [Fact]
    public async Task It_gives_up_on_a_znode_that_keeps_appearing_and_vanishing()
    {
        var creates = 0;

        await Assert.ThrowsAsync<NodeExistsException>(() => Put.RunAsync<int>(
            () => throw new NoNodeException("/a", ""),
            () => throw new NodeExistsException("/a", $"{++creates}")).AsTask());

        Assert.Equal(10, creates);
    }

    [Fact]
    public async Task It_gives_up_on_a_parent_that_stays_missing()
    {
        var creates = 0;

        await Assert.ThrowsAsync<NoNodeException>(() => Put.RunAsync<int>(
            () => throw new NoNodeException("/a", ""),
            () => throw new NoNodeException("/a", $"{++creates}")).AsTask());

        Assert.Equal(10, creates);
    }

    [Theory]
    [InlineData("put", OpCode.Create2)]
    [InlineData("fenced put", OpCode.Multi)]
    [InlineData("create", OpCode.Create2)]
    public async Task A_write_creates_the_parents_again_that_were_deleted_under_it(string kind, OpCode ofCreate)
    {
        var line = new ScriptedLine(_zk);
        await using var writer = new ZooKeeperClient(line.Options);
        await using var held = await new DistributedLock(writer, "/lock").AcquireAsync();
        var hold = line.HoldRequest(ofCreate);
        Task write = kind switch
        {
            "put" => writer.PutAsync("/a/b/c", "x").AsTask(),
            "fenced put" => held.Fenced.PutAsync("/a/b/c", "x").AsTask(),
            _ => writer.CreateAsync("/a/b/c", "x", new CreateOptions { CreatesParents = true }).AsTask(),
        };

        // Each parent is deleted once, between its creation and the writer's next request.
        await hold.UntilReachedAsync();
        foreach (var parent in (string[])["/a", "/a/b"])
        {
            while (!await _client.TryDeleteAsync(parent))
            {
                (var reached, hold) = (hold, line.HoldRequest(ofCreate));
                reached.Release();
                await hold.UntilReachedAsync();
            }
        }

        hold.Release();
        await write;
        Assert.Equal("x", (await _client.GetAsync("/a/b/c")).Text);
    }

    [Fact]
    public async Task A_fenced_put_throws_if_the_root_is_missing_and_does_not_create_it()
    {
        await using var held = await new DistributedLock(_client.WithRoot("/shop"), "/lock").AcquireAsync();
        await _client.DeleteRecursiveAsync("/shop");

        await Assert.ThrowsAsync<LockLostException>(() => held.Fenced.PutAsync("/a/b", "x").AsTask());

        Assert.Null(await _client.ExistsAsync("/shop"));
    }

    [Fact]
    public async Task A_fenced_put_writes_only_while_the_lock_is_held()
    {
        await using var held = await new DistributedLock(_client, "/lock").AcquireAsync();
        await Task.WhenAll(held.Fenced.PutAsync("/a/b/c", "x").AsTask(), held.Fenced.PutAsync("/a/b/d", "x").AsTask());
        await held.Fenced.PutAsync("/a/b/c", "one");
        await _client.DeleteAsync(held.Path);

        await Assert.ThrowsAsync<LockLostException>(() => held.Fenced.PutAsync("/a/b/c", "two").AsTask());
        await Assert.ThrowsAsync<LockLostException>(() => held.Fenced.PutAsync("/new/c", "two").AsTask());

        Assert.Equal("one", (await _client.GetAsync("/a/b/c")).Text);
        Assert.Null(await _client.ExistsAsync("/new"));
    }
}
