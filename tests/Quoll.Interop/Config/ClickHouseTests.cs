using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Exchange;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Config;

/// <summary>The client and the shell use ClickHouse's extensions on real servers, or do without them.</summary>
public sealed class ClickHouseTests
{
    private const string On = "clickHouseExtensions=true";
    private const string Flags = "/keeper/feature_flags";
    private static readonly CreateOptions WithParents = new() { CreatesParents = true };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(On, 2, 1)]
    [InlineData("clickHouseExtensions=false", 4, 4)]
    [Keys("clickHouseExtensions")]
    public async Task With_the_key_the_client_needs_fewer_transactions(string setting, int creates, int deletes)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, setting);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address, Stop);

        Assert.Equal((creates, deletes), await CreateAndDeleteAsync(client));
        var reads = await client.ReadManyAsync(new ReadBatch().Get("/a").GetChildren("/a").Get("/"), Stop);
        Assert.Equal([ErrorCode.NoNode, ErrorCode.NoNode, ErrorCode.Ok], reads.Select(read => read.Error));
        await Assert.ThrowsAsync<ArgumentException>(() => client.DeleteRecursiveAsync("/", Stop).AsTask());
    }

    [Fact]
    public async Task An_ordinary_znode_of_flags_means_nothing_to_the_client()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address, Stop);
        await client.CreateAsync(Flags, new byte[] { 0xff, 0xff }, WithParents, Stop);

        Assert.Equal((4, 4), await CreateAndDeleteAsync(client));
        await client.SetAclAsync(Flags, [new AclEntry(Permissions.Admin, "world", "anyone")], -1, Stop);
        Assert.Equal((4, 4), await CreateAndDeleteAsync(client));
    }

    [Fact]
    public async Task The_shell_deletes_at_once_unless_it_is_given_a_smaller_batch()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, On);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address, Stop);
        var shell = new QuollShell(server.Address);
        await shell.DoAsync("create", "-p", "/a/b/c");
        Assert.Equal(await CzxidAsync(client, "/a"), await CzxidAsync(client, "/a/b"));
        await FillAsync(client, "/a/", 1500);
        var filled = await CzxidAsync(client, "/a/0");

        await shell.DoAsync("deleteall", "--yes", "-b", "1", "/a/b");
        var first = (await client.GetAsync("/a", Stop)).Stat.Pzxid;
        await shell.DoAsync("deleteall", "--yes", "/a");

        // The begin and the end of each command's session take a zxid, too.
        Assert.Equal(filled + 3, first);
        Assert.Equal(first + 3, (await client.GetAsync("/", Stop)).Stat.Pzxid);
    }

    [Fact]
    public async Task Apaches_server_reads_the_log_and_the_session_goes_on_without_the_extensions()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, On);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address, Stop);
        await client.CreateAsync("/kept/big/one", options: WithParents, cancellationToken: Stop);
        await new QuollShell(server.Address).DoAsync("create", "-p", "/kept/big/two");
        await client.DeleteRecursiveAsync("/missing", Stop);

        // The first subtree nearly fills a transaction. The second is too large for one.
        await FillAsync(client, "/kept/big/one/".PadRight(9_900, 'x'), 100);
        await client.DeleteRecursiveAsync("/kept/big/one", Stop);
        await FillAsync(client, "/kept/big/".PadRight(9_900, 'x'), 60);
        await FillAsync(client, "/kept/big/two/".PadRight(9_900, 'x'), 60);
        await client.DeleteRecursiveAsync("/kept/big", Stop);
        Assert.Null(await client.ExistsAsync("/kept/big", Stop));
        var (before, session) = (await TreeDump.OfAsync(server), client.Session);

        await server.HandOverToAsync(ServerKind.Apache);

        Assert.Matches(@"Reading snapshot \S+/snapshot\.0\b", server.WholeOutput);
        Assert.Equal(before, await TreeDump.OfAsync(server));
        Assert.Equal(0, (await ServerView.OfAsync(server)).DigestMismatches);
        Assert.Equal((4, 4), await CreateAndDeleteAsync(client));
        Assert.Same(session, client.Session);
    }

    [Fact]
    public async Task A_member_that_becomes_Apaches_ends_the_announcement_and_can_follow_and_lead()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Quoll) { Settings = [On], Leader = 2 });
        var (leader, other) = (ensemble.Servers[1], ensemble.Servers[2]);
        await using var client = await ZooKeeperClient.ConnectAsync(leader.Address, Stop);
        Assert.Equal((2, 1), await CreateAndDeleteAsync(client));

        await other.HandOverToAsync(ServerKind.Apache);
        await ensemble.AgreeAsync();

        // The session has read the flags for creates before.
        Assert.Null(await client.ExistsAsync(Flags, Stop));
        Assert.Equal((2, 4), await CreateAndDeleteAsync(client));
        await ensemble.MakeLeadAsync(other);
        Assert.Equal((4, 4), await CreateAndDeleteAsync(client));
        await client.DisposeAsync();
        await ensemble.AssertAllTheSameAsync();
    }

    // Returns the numbers of transactions for four znodes.
    private static async Task<(long Creates, long Deletes)> CreateAndDeleteAsync(ZooKeeperClient client)
    {
        await client.SyncAsync("/", Stop);
        var last = await client.WithRoot("/a").CreateAsync("/b/c/d", options: WithParents, cancellationToken: Stop);
        var first = await CzxidAsync(client, "/a");
        await client.WithRoot("/a").DeleteRecursiveAsync("/", Stop);
        Assert.Null(await client.ExistsAsync("/a", Stop));
        return (last.Stat.Czxid - first + 1, (await client.GetAsync("/", Stop)).Stat.Pzxid - last.Stat.Czxid);
    }

    private static async Task<long> CzxidAsync(ZooKeeperClient client, string path) =>
        (await client.GetAsync(path, Stop)).Stat.Czxid;

    private static async Task FillAsync(ZooKeeperClient client, string prefix, int count) => await client.CommitAsync(
        Enumerable.Range(0, count).Aggregate(new Transaction(), (all, i) => all.Create($"{prefix}{i}")), Stop);
}
