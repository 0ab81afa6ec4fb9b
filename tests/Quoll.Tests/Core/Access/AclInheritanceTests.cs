using Quoll.Client;
using Quoll.Core;
using Quoll.Protocol;
using Quoll.Testing;
using Quoll.Tools.Subtrees;

namespace Quoll.Tests.Core.Access;

public sealed class AclInheritanceTests
{
    private static readonly AclLine Owner = new(31, "ip", "127.0.0.1");
    private static readonly AclLine Readers = new(1, "world", "anyone");
    private static readonly AclLine Temporary = new(28, "digest", TemporaryUser.Prefix + "1:hash");
    private readonly PeerDriver _driver = new(With("/app,/other"));
    private readonly TestClient _client;

    public AclInheritanceTests()
    {
        _client = _driver.Connect();
        _client.Do(Create("/app", Owner));
    }

    [Fact]
    public void Each_kind_of_create_inherits_and_a_server_without_the_key_replays_that()
    {
        _client.Do(Ask.Create("/app/a"));
        _client.Do(Ask.Create2("/app/b", "", CreateMode.EphemeralSequential));
        _client.Do(Ask.CreateContainer("/app/c"));
        _client.Do(Ask.CreateTtl("/app/d", 100_000));
        _client.Do(Ask.CreateIfNotExists("/app/e"));
        _client.Do(Ask.Multi(Ask.Create("/app/f")));

        _driver.Peer.ChangeOptions(With(""));
        var replayed = new PeerDriver(_driver.Options, _driver.Replay()).Connect();
        Assert.Equal(6, replayed.ChildrenOf("/app").Length);
        Assert.All(replayed.ChildrenOf("/app"), name => Assert.Equal([Owner], AclOf($"/app/{name}", replayed)));
        Assert.Equal(ErrorCode.NoAuth, _driver.Connect(address: "127.0.0.2").ErrorOf(Ask.GetData("/app/a")));
    }

    [Theory]
    [InlineData(31, "world", "anyone", true)]
    [InlineData(2, "world", "anyone", true)]
    [InlineData(4, "world", "anyone", true)]
    [InlineData(8, "world", "anyone", true)]
    [InlineData(16, "world", "anyone", true)]
    [InlineData(-1, "world", "anyone", true)]
    [InlineData(31, "ip", "0.0.0.0/0", true)]
    [InlineData(2, "ip", "::/0", true)]
    [InlineData(1, "ip", "0.0.0.0/0", false)]
    [InlineData(31, "ip", "10.0.0.0/8", false)]
    public void An_acl_that_lets_anybody_change_something_is_replaced(int rights, string scheme, string id, bool isOpen)
    {
        AclLine[] asked = [Readers, new(rights, scheme, id)];
        _client.Do(Create("/app/a", asked));
        Assert.Equal(isOpen ? [Owner] : asked, AclOf("/app/a"));
    }

    [Fact]
    public void The_parent_counts_as_it_is_after_earlier_parts_and_uncommitted_requests()
    {
        _client.Send(Ask.Multi(Create("/other", Readers, Owner), Create("/other/a"), Create("/other/a/b")));
        _client.Send(Ask.SetAcl("/app", -1, Owner, Readers));
        _client.Send(Create("/app/a"));
        _client.Send(Create("/app/a/b"));
        Assert.Equal(4, _driver.Unsynced);
        _driver.SyncAll();

        Assert.Equal([Readers, Owner], AclOf("/other/a/b"));
        Assert.Equal([Owner, Readers], AclOf("/app/a/b"));
    }

    [Fact]
    public void An_open_root_or_parent_is_refused_and_logged_once_for_each_root()
    {
        _client.Do(Ask.SetAcl("/", -1, Owner));
        _client.Do(Ask.SetAcl("/app", -1, AclLine.Open));
        foreach (var path in (string[])["/other", "/other", "/app/a", "/app/b"])
            Assert.Equal(ErrorCode.InvalidAcl, _client.ErrorOf(Create(path)));

        var logged = _driver.Notices.Where(notice => notice.Kind == NoticeKind.NoAclToInherit);
        Assert.Equal(["/other", "/app"], logged.Select(notice => notice.Text));
        _client.Do(Create("/app/a", Owner));
    }

    [Fact]
    public void A_library_that_ensures_an_existing_path_gets_the_usual_errors()
    {
        Assert.Equal(ErrorCode.NodeExists, _client.ErrorOf(Create("/app")));
        Assert.Equal(ErrorCode.NoNode, _client.ErrorOf(Create("/app/a/b")));
        _client.Do(Ask.SetAcl("/", -1, Readers));
        Assert.Equal(ErrorCode.NoAuth, _client.ErrorOf(Create("/app")));
        _client.Do(Ask.CreateIfNotExists("/app"));
    }

    [Fact]
    public void A_reload_can_name_the_whole_tree_which_excludes_quotas()
    {
        _client.Do(Ask.SetAcl("/", -1, Owner));
        _client.Do(Create("/apple"));
        _driver.Peer.ChangeOptions(With("/other,/"));
        _client.Do(Create("/other"));
        _client.Do(Create("/zookeeper/quota/other"));

        Assert.Equal([AclLine.Open], AclOf("/apple"));
        Assert.Equal([Owner], AclOf("/other"));
        Assert.Equal([AclLine.Open], AclOf("/zookeeper/quota/other"));
    }

    [Theory]
    [InlineData("world", "anyone"), InlineData("ip", "0.0.0.0/0")]
    public void A_top_level_znode_inherits_only_the_named_entries_of_the_root(string scheme, string anybody)
    {
        _client.Do(Ask.SetAcl("/", -1, new AclLine(1, scheme, anybody), Owner));
        _driver.Peer.ChangeOptions(With("/"));
        _client.Do(Ask.Multi(Create("/secret"), Create("/public", Readers, Owner), Create("/public/a")));

        Assert.Equal([Owner], AclOf("/secret"));
        Assert.Equal([Readers, Owner], AclOf("/public/a"));
    }

    [Fact]
    public void Below_a_root_that_names_nobody_a_znode_is_its_creators_and_needs_a_login()
    {
        var driver = new PeerDriver(With("/") with { AcceptsCertificates = true, SkipAcl = true });
        var admin = driver.Connect(subject: "CN=admin");
        admin.Do(Ask.SetAcl("/", -1, Readers));
        admin.Do(Ask.Multi(Create("/config"), Create("/config/password")));

        Assert.Equal([new AclLine(31, "x509", "CN=admin")], AclOf("/config/password", admin));
        Assert.Equal(ErrorCode.InvalidAcl, driver.Connect().ErrorOf(Create("/anonymous")));
    }

    [Fact]
    public void The_temporary_entries_of_an_undo_are_not_inherited()
    {
        var mark = new AclLine(0, "ip", "0.0.0.0/32");
        _client.Do(Create("/app/random", Owner, Readers, Temporary));
        _client.Do(Create("/app/own", Readers, mark, Owner));
        _client.Do(Create("/app/only", mark, Owner));
        _client.Do(Ask.Multi(Create("/app/random/a"), Create("/app/own/a")));

        Assert.Equal([Owner, Readers], AclOf("/app/random/a"));
        Assert.Equal([Readers], AclOf("/app/own/a"));
        Assert.Equal(ErrorCode.InvalidAcl, _client.ErrorOf(Create("/app/only/a")));
    }

    [Fact]
    public void The_counter_of_an_open_parent_can_be_raised_but_that_leaves_no_open_znode()
    {
        const string Step = "/app/quoll-raises-counter-to-50";
        _client.Do(Ask.SetAcl("/app", -1, AclLine.Open));
        _client.Do(Ask.Multi(Create(Step), Ask.Delete(Step)));
        Assert.Equal(100, _client.StatOf("/app").Cversion);

        _client.Do(Ask.SetAcl("/app", -1, Owner));
        _client.Do(Create(Step));
        _client.Do(Ask.Multi(Ask.Create(Step, "", CreateMode.PersistentSequential), Ask.Delete(Step)));
        Assert.Equal([Owner], AclOf($"{Step}0000000051"));
    }

    [Fact]
    public void Setting_the_acl_of_a_new_znode_needs_the_admin_permission_of_its_parent()
    {
        _client.Do(Ask.SetAcl("/app", -1, Owner with { Permissions = 15 }));
        _client.Do(Create("/app/a"));
        Assert.Equal(ErrorCode.NoAuth, _client.ErrorOf(Ask.SetAcl("/app/a", -1, Owner)));
    }

    [Fact]
    public void Without_the_delete_permission_a_session_deletes_only_its_own_ephemeral_znodes_below_the_key()
    {
        var other = _driver.Connect();
        _client.Do(Create("/elsewhere", Owner with { Permissions = 7 }));
        _client.Do(Ask.SetAcl("/app", -1, Owner with { Permissions = 7 }));
        _client.Do(Create("/app/persistent"));
        foreach (var path in (string[])["/app/lock", "/elsewhere/lock"])
            _client.Do(Ask.Create(path, "", CreateMode.Ephemeral));

        Assert.Equal(ErrorCode.NoAuth, other.ErrorOf(Ask.Delete("/app/lock")));
        Assert.Equal(ErrorCode.NoAuth, _client.ErrorOf(Ask.Delete("/app/persistent")));
        Assert.Equal(ErrorCode.NoAuth, _client.ErrorOf(Ask.Delete("/elsewhere/lock")));
        Assert.Equal(ErrorCode.Ok, _client.ErrorOf(Ask.Delete("/app/lock")));
    }

    [Fact]
    public void An_inherited_acl_counts_against_the_size_of_a_transaction()
    {
        _client.Do(Ask.SetAcl("/app", -1, Owner, new AclLine(1, "digest", "a:" + new string('x', 800_000))));
        var three = Ask.Multi(Create("/app/a"), Create("/app/b"), Create("/app/c"));

        Assert.Equal(ErrorCode.MarshallingError, _client.ErrorOf(three));
        Assert.Empty(_client.ChildrenOf("/app"));
    }

    [Fact]
    public void A_server_that_checks_no_acls_still_stores_inherited_ones()
    {
        var client = new PeerDriver(With("/app") with { SkipAcl = true }).Connect();
        client.Do(Ask.Multi(Create("/app", Readers), Create("/app/a")));
        Assert.Equal([Readers], AclOf("/app/a", client));
    }

    [Fact]
    public void Children_share_the_list_of_their_parent_and_a_full_tree_leaks_none()
    {
        var tree = _driver.Peer.Introspection.Tree;
        _client.Do(Create("/app/undo", Owner, Readers, Temporary));
        var size = tree.Acls.Size;
        _client.Do(Create("/app/a"));
        _driver.Peer.ChangeOptions(With("/app") with { Memory = new() { TreeSize = tree.Size } });

        Assert.Equal(ErrorCode.SystemError, _client.ErrorOf(Create("/app/undo/a")));
        Assert.Equal(size, tree.Acls.Size);
    }

    [Fact]
    public async Task Test_servers_take_the_key_and_refuse_a_bad_path()
    {
        await Assert.ThrowsAsync<ArgumentException>(() => TestEnsemble.StartAsync(new() { InheritAcls = "app" }));
        await using var ensemble = await TestEnsemble.StartAsync(new() { InheritAcls = "/" });
        await using var client = ensemble.CreateClient();
        await client.AddAuthAsync(Credential.Digest("ann", "secret"));
        await client.SetAclAsync("/", AclEntry.Creator);
        await client.CreateAsync("/a");

        Assert.Equal("digest", Assert.Single((await client.GetAclAsync("/a")).Entries).Scheme);
    }

    [Fact]
    public async Task A_create_during_an_undo_without_a_temporary_user_does_not_inherit_the_writers_entry()
    {
        await using var ensemble = await TestEnsemble.StartAsync(new() { InheritAcls = "/app" });
        await using var client = ensemble.CreateClient();
        AclEntry[] acl = [new(Permissions.Read, "world", "anyone")];
        var temporary = new TemporaryAcls(client, []) { MarksOwnEntry = true };
        var opened = await temporary.OpenAsync(new ZnodeCopy("/app", null, acl));
        await client.CreateAsync("/app", "", new CreateOptions { Acl = opened! });
        await client.CreateAsync("/app/a");
        await temporary.CloseAsync();

        Assert.Equal(acl, (await client.GetAclAsync("/app")).Entries);
        Assert.Equal(acl, (await client.GetAclAsync("/app/a")).Entries);
    }

    private static PeerOptions With(string roots)
    {
        Assert.True(AclInheritance.TryParse(roots, out var inheritance));
        return new PeerOptions { InheritAcls = inheritance, ExtendedTypesEnabled = true, ClickHouseExtensions = true };
    }

    private static Ask Create(string path, params AclLine[] acl) => Ask.Create(path, "", CreateMode.Persistent, acl);

    private AclLine[] AclOf(string path, TestClient? client = null) =>
        (client ?? _client).Do(Ask.GetAcl(path)).Read().Acl();
}
