using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Client;

/// <summary>The ACL of a znode that a client without a login creates without naming one.</summary>
public sealed class AddressAclTests : IAsyncLifetime
{
    private static readonly AclEntry[] Closed = [new(Permissions.All, "ip", "127.0.0.0/8")];
    private TestEnsemble _zk = null!;
    private ZooKeeperClient _app = null!;
    private ZooKeeperClient _other = null!;

    public async ValueTask InitializeAsync()
    {
        _zk = await Ensembles.StartAsync();
        (_app, _other) = (_zk.CreateClient(), _zk.CreateClient());
        await _other.CreateAsync("/app", "", new CreateOptions { Acl = Closed });
    }

    public ValueTask DisposeAsync() => _zk.DisposeAsync();

    [Fact]
    public async Task Each_kind_of_create_copies_an_ACL_of_addresses()
    {
        await _app.PutAsync("/app/put/new", "x");
        await _app.CommitAsync(new Transaction().Create("/app/multi").Create("/app/multi/child"));
        await using var held = await new DistributedLock(_app, "/app/locks/one").AcquireAsync();

        await AssertClosedAsync("/app/put", "/app/put/new", "/app/multi/child", "/app/locks/one", held.Path);
    }

    [Fact]
    public async Task Pipelined_creates_get_the_ACL_that_their_parent_has_by_then()
    {
        await _other.CreateAsync("/taken", "", new CreateOptions { Acl = Closed });
        await _app.CreateAsync("/a");

        await Task.WhenAll(
            _app.CreateAsync("/a/open").AsTask(), _app.SetAclAsync("/a", Closed).AsTask(),
            _app.CreateAsync("/a/closed").AsTask(), _app.TryCreateAsync("/taken").AsTask(),
            _app.CreateAsync("/taken/child").AsTask(), _app.CreateAsync("/app/new").AsTask(),
            _app.CreateAsync("/app/new/child").AsTask(), _app.CreateAsync("/b").AsTask(),
            _app.CreateAsync("/b/open").AsTask(),
            _app.CreateAsync("/c", "", new CreateOptions { Acl = Closed }).AsTask(),
            _app.CreateAsync("/c/child").AsTask());

        await AssertClosedAsync("/a/closed", "/taken/child", "/app/new/child", "/c/child");
        Assert.Equal(AclEntry.Open, (await _app.GetAclAsync("/a/open")).Entries);
        Assert.Equal(AclEntry.Open, (await _app.GetAclAsync("/b/open")).Entries);
    }

    [Fact]
    public async Task A_failed_create_does_not_make_its_znode_count_as_open()
    {
        await Assert.ThrowsAsync<NodeExistsException>(() => _app.CreateAsync("/app").AsTask());
        await Assert.ThrowsAsync<TransactionFailedException>(
            () => _app.CommitAsync(new Transaction().Create("/app")).AsTask());

        await _app.CreateAsync("/app/new");

        await AssertClosedAsync("/app/new");
    }

    [Fact]
    public async Task A_refusal_is_not_remembered_after_a_grant()
    {
        await _other.SetAclAsync("/app", [new(Permissions.Admin | Permissions.Read, "world", "anyone")]);
        await Assert.ThrowsAsync<NoAuthException>(() => _app.CreateAsync("/app/new").AsTask());
        await _other.SetAclAsync("/app", Closed);

        await _app.CreateAsync("/app/new");

        await AssertClosedAsync("/app/new");
    }

    [Fact]
    public async Task An_address_leaves_out_a_hidden_digest_and_may_repair_the_ACL()
    {
        var own = Closed[0] with { Permissions = Permissions.All & ~Permissions.Admin };
        await _other.SetAclAsync("/app", [own, new(Permissions.All, "digest", "ann:hash")]);

        await _app.CreateAsync("/app/new");

        await AssertClosedAsync("/app/new");
    }

    [Fact]
    public async Task A_reader_that_fills_a_drop_box_does_not_lock_its_owner_out()
    {
        var reader = Closed[0] with { Permissions = Permissions.Read };
        var owner = new AclEntry(Permissions.All, "digest", "a:b");
        await _other.SetAclAsync("/app", [reader, owner, new(Permissions.Create, "world", "anyone")]);

        await _app.CreateAsync("/app/letter");

        Assert.Equal(AclEntry.Open, (await _app.GetAclAsync("/app/letter")).Entries);
    }

    [Fact]
    public async Task The_only_reader_of_a_drop_box_can_still_lock_there()
    {
        var reader = Closed[0] with { Permissions = Permissions.Read };
        var changes = Permissions.All & ~Permissions.Read;
        await _other.SetAclAsync("/app", [reader, new(changes, "world", "anyone")]);

        await using var held = await new DistributedLock(_app, "/app/locks/one").AcquireAsync();

        await AssertClosedAsync("/app/locks", held.Path);
    }

    [Fact]
    public async Task Anybody_can_still_fill_a_drop_box_and_is_refused_by_the_server_elsewhere()
    {
        await _other.SetAclAsync(
            "/app", [new(Permissions.Create, "world", "anyone"), new(Permissions.All, "digest", "a:b")]);
        await _app.CreateAsync("/app/letter");
        await _app.SetAclAsync("/", AclEntry.ReadOnly);

        await Assert.ThrowsAsync<NoAuthException>(() => _app.CreateAsync("/new").AsTask());
    }

    private async Task AssertClosedAsync(params string[] paths)
    {
        foreach (var path in paths)
            Assert.Equal(Closed, (await _app.GetAclAsync(path)).Entries);
    }
}
