using Quoll.Cli;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Testing;
using Quoll.Tests.Testing;
using Quoll.Tools.Subtrees;

namespace Quoll.Tests.Tools;

/// <summary>The ACLs and the notices of an import whose records have no ACL.</summary>
public sealed class ImportAclTests
{
    private static readonly AclEntry[] Closed = [new(Permissions.All, "ip", "127.0.0.1")];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("/closed/new", true, true)]
    [InlineData("/closed/missing/new", true, true)]
    [InlineData("/closed/new", false, true)]
    [InlineData("/new", false, false)]
    [InlineData("/new", true, false)]
    public async Task One_notice_counts_the_znodes_that_become_closed(string root, bool hasLogin, bool closes)
    {
        await using var zk = await Ensembles.StartAsync(new() { ListenOnLoopback = true });
        await using var client = Connect(zk, hasLogin);
        await client.CreateAsync("/closed", default, new CreateOptions { Acl = Closed }, Token);

        var plan = await PlanAsync(client, Overwrite.Nothing, (root, null), ($"{root}/child", null));
        await Copying.CreateParentsAsync(client, root, Token);
        await plan.ApplyAsync(Assert.Fail);

        string[] notices = closes ? ["2 new znodes get the ACL of a closed parent"]
            : hasLogin ? ["Warning: anyone can use 2 new znodes without a login. The first is /new"] : [];
        Assert.Equal(notices, plan.Notices.Select(line => line.Split(',')[0]));
        Assert.Equal(closes ? Closed : AclEntry.Open, await AclAsync(client, $"{root}/child"));
    }

    [Fact]
    public async Task Without_a_login_the_plan_shows_an_inherited_ACL_that_anybody_may_read()
    {
        await using var zk = await Ensembles.StartAsync(new() { ListenOnLoopback = true });
        await using var client = Connect(zk, hasLogin: false);
        await client.CreateAsync(
            "/read", default, new CreateOptions { Acl = [.. Closed, .. AclEntry.ReadOnly] }, Token);

        var plan = await PlanAsync(client, Overwrite.Nothing, ("/read/new", null));

        Assert.Matches("^Warning: .* ip:127.0.0.1:cdrwa,world:anyone:r", Assert.Single(plan.Notices));
    }

    [Fact]
    public async Task A_parent_that_is_opened_after_the_plan_gets_no_public_children()
    {
        await using var zk = await Ensembles.StartAsync(new() { ListenOnLoopback = true });
        await using var client = Connect(zk, hasLogin: true);
        await client.CreateAsync("/closed", default, new CreateOptions { Acl = Closed }, Token);
        var plan = await PlanAsync(client, Overwrite.Nothing, ("/closed/new", null));
        await client.SetAclAsync("/closed", [.. Closed, .. AclEntry.ReadOnly], -1, Token);

        var refusal = await Assert.ThrowsAsync<CopyException>(() => plan.ApplyAsync(Assert.Fail));

        Assert.Equal("Nothing was written.", refusal.Message);
        Assert.Contains("has been opened", refusal.InnerException!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Records_without_an_ACL_keep_the_present_ones_and_only_the_first_is_named()
    {
        await using var zk = await Ensembles.StartAsync(new() { ListenOnLoopback = true });
        await using var client = Connect(zk, hasLogin: true);
        await client.CreateAsync("/closed", default, new CreateOptions { Acl = Closed }, Token);
        await client.CreateAsync("/closed/a", cancellationToken: Token);
        await client.CreateAsync("/closed/b", cancellationToken: Token);

        var plan = await PlanAsync(
            client, Overwrite.DataAndNarrowerAcl, ("/closed", null), ("/closed/a", null), ("/closed/b", null));
        await plan.ApplyAsync(Assert.Fail);

        Assert.Collection(
            plan.Notices,
            first => Assert.StartsWith("The ACL of /closed was left unchanged", first, StringComparison.Ordinal),
            rest => Assert.EndsWith("the file has none: 2.", rest, StringComparison.Ordinal));
        Assert.Equal(Closed, await AclAsync(client, "/closed"));
    }

    // Only a parent whose record has an ACL gets a temporary entry, and below such a record each create names its ACL.
    [Theory]
    [InlineData("")]
    [InlineData("/elsewhere")]
    public async Task New_znodes_neither_need_nor_keep_the_temporary_entry_of_their_parent(string inheritAcls)
    {
        await using var zk = await Ensembles.StartAsync(new() { ListenOnLoopback = true, InheritAcls = inheritAcls });
        await using var client = Connect(zk, hasLogin: true);
        var options = new CreateOptions { Acl = [new(Permissions.Read | Permissions.Admin, "auth", "")] };
        await client.CreateAsync("/app", default, options, Token);
        var acl = await AclAsync(client, "/app");

        var plan = await PlanAsync(client, Overwrite.Nothing, ("/app", acl), ("/app/a", null), ("/app/a/b", null));
        await plan.ApplyAsync(Assert.Fail);

        Assert.Collection(
            plan.Notices,
            first => Assert.StartsWith("Warning: anyone can use 2 new znodes", first, StringComparison.Ordinal),
            second => Assert.Contains("a temporary entry is added", second, StringComparison.Ordinal));
        Assert.Equal(acl, await AclAsync(client, "/app"));
        Assert.Equal(AclEntry.Open, await AclAsync(client, "/app/a"));
        Assert.Equal(AclEntry.Open, await AclAsync(client, "/app/a/b"));

        // Without an ACL in its record, the parent gets no temporary entry, and refuses the first create.
        plan = await PlanAsync(client, Overwrite.Nothing, ("/app", null), ("/app/c", null), ("/app/c/d", null));
        var refusal = await Assert.ThrowsAsync<CopyException>(() => plan.ApplyAsync(Assert.Fail));
        Assert.Equal("Nothing was written.", refusal.Message);
    }

    private static ZooKeeperClient Connect(TestEnsemble zk, bool hasLogin) => new(new ZooKeeperClientOptions
    {
        ConnectionString = zk.LoopbackConnectionString,
        Credentials = hasLogin ? [Credential.Digest("ann", "secret")] : [],
    });

    private static async Task<IReadOnlyList<AclEntry>> AclAsync(ZooKeeperClient client, string path) =>
        (await client.GetAclAsync(path, Token)).Entries;

    private static Task<RestorePlan> PlanAsync(
        ZooKeeperClient client, Overwrite overwrite, params (string Path, IReadOnlyList<AclEntry>? Acl)[] records)
    {
        return RestorePlan.MakeAsync(client, ReadAsync(), new(RestoreKind.Import, overwrite), Token);

        async IAsyncEnumerable<ZnodePair> ReadAsync()
        {
            foreach (var (path, acl) in records)
            {
                var now = await Copying.FindAsync(client, path, Token);
                yield return new(path, new(path, [1], acl ?? AclEntry.Open), now) { HasAcl = acl is not null };
            }
        }
    }
}
