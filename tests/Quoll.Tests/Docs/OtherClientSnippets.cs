using Medallion.Threading;
using Quoll.Client;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Threading;

namespace Quoll.Tests.Docs;

/// <summary>The code of <c>docs/program/other-clients.md</c>.</summary>
public sealed class OtherClientSnippets
{
    [Fact]
    public Task A_znode_is_created_and_replaced() => WithServerAsync(async servers =>
    {
        await using var client = await ZooKeeperClient.ConnectAsync(servers);
        await client.PutAsync("/greeting", "hello");
        var read = await client.GetAsync("/greeting");
        await client.SetAsync("/greeting", read.Text + "!", read.Stat.Version);
        Assert.Equal("hello!", (await client.GetAsync("/greeting")).Text);
    });

    [Fact]
    public Task A_login_protects_znodes() => WithServerAsync(async servers =>
    {
        await using var client = await ZooKeeperClient.ConnectAsync(new ZooKeeperClientOptions
        {
            ConnectionString = servers,
            Credentials = [Credential.Digest("bob", "secret")],
            DefaultAcl = AclEntry.Creator,
        });
        await client.CreateAsync("/private", "only for bob");
        await client.CreateAsync("/notice", "for all", new() { Acl = [.. AclEntry.Creator, .. AclEntry.ReadOnly] });

        await using var stranger = await ZooKeeperClient.ConnectAsync(servers);
        Assert.Equal("for all", (await stranger.GetAsync("/notice")).Text);
        await Assert.ThrowsAsync<NoAuthException>(async () => await stranger.GetAsync("/private"));
    });

    [Fact]
    public Task A_report_is_written_under_a_lock() => WithServerAsync(async servers =>
    {
        byte[] data = [1];

        await using var client = await ZooKeeperClient.ConnectAsync(servers);
        await using var held = await new DistributedLock(client, "/locks/report").AcquireAsync();
        await client.TryCreateAsync("/report");
        await held.Fenced.SetAsync("/report", data);
        Assert.Equal(data, (await client.GetAsync("/report")).Data);
    });

    [Fact]
    public Task A_provider_gives_its_lock_to_one_caller() => WithServerAsync(async servers =>
    {
        await using var client = await ZooKeeperClient.ConnectAsync(servers);
        IDistributedLockProvider locks = new ZooKeeperLockProvider(client);
        await using var held = await locks.AcquireLockAsync("report");
        Assert.Null(await locks.TryAcquireLockAsync("report"));
    });

    private static async Task WithServerAsync(Func<string, Task> run)
    {
        await using var zk = await TestEnsemble.StartAsync(new TestEnsembleOptions { ListenOnLoopback = true });
        await run(zk.LoopbackConnectionString);
    }
}
