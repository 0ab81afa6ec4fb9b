using Quoll.Interop.Admin;
using Quoll.Interop.Config;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Faults;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Compare;

/// <summary>Files and settings with which the servers start differently, as docs/start/differences.md says.</summary>
public sealed class StartDifferenceTests
{
    [Theory, EachServer]
    public async Task Only_Apaches_new_leader_reports_the_start_of_its_epoch(ServerKind kind)
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(kind) { Settings = ["standaloneEnabled=false"] });

        var status = await ensemble.Servers[0].AskAsync("srvr");

        Assert.Contains(kind == ServerKind.Quoll ? "Zxid: 0x0" : "Zxid: 0x100000000", status.Split('\n'));
    }

    [Theory, EachServer]
    public async Task Only_Quoll_starts_if_all_snapshots_are_damaged(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        await WriteAndKillAsync(server);
        foreach (var snapshot in Directory.GetFiles(server.VersionDirectory, "snapshot.*"))
            await File.WriteAllTextAsync(snapshot, "damaged", TestContext.Current.CancellationToken);

        if (kind == ServerKind.Quoll)
            Assert.True(await StartsWithAsync(server, "/b"));
        else
            await AssertRefusesAsync(server, "No snapshot found");
    }

    [Theory, EachServer]
    public async Task Only_an_older_Apache_starts_with_a_gap_in_its_log(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind, "txnLogSizeLimitInKb=1", "preAllocSize=64");
        await WriteAndKillAsync(server);

        // The session has the zxid 1, so this file has /b.
        File.Delete(Assert.Single(Directory.GetFiles(server.VersionDirectory, "log.3")));

        if (kind == ServerKind.Quoll)
            await AssertRefusesAsync(server, "the log between them is missing");
        else if (ApacheRelease.Is39)
            await AssertRefusesAsync(server, "0x4 is not the next proposal of 0x2");
        else
            Assert.False(await StartsWithAsync(server, "/b"));
    }

    [Theory, EachServer]
    public async Task Only_Apache_loses_changes_by_a_dated_copy_of_a_snapshot(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        await WriteAndKillAsync(server);

        var snapshot = Path.Combine(server.VersionDirectory, "snapshot");
        File.Copy($"{snapshot}.0", $"{snapshot}.20261218");

        Assert.Equal(kind == ServerKind.Quoll, await StartsWithAsync(server, "/b"));
    }

    [Theory, EachServer]
    public async Task Only_Apache_goes_on_with_a_deleted_log(ServerKind kind)
    {
        const int DiskFailed = 5;
        await using var server = await ServerProcess.StartAsync(kind);
        using var client = await WireClient.OpenAsync(server.Port);
        Assert.Equal(0, (await client.CreateAsync("/a", [])).Error);

        File.Delete(Path.Combine(server.VersionDirectory, "log.1"));

        if (kind == ServerKind.Quoll)
            Assert.Equal(DiskFailed, await server.EndAsync());
        else
            Assert.Equal(0, (await client.CreateAsync("/b", [])).Error);
        await server.StopAsync();
        Assert.Equal(kind == ServerKind.Quoll, await StartsWithAsync(server, "/a"));
    }

    [Theory, EachServer]
    public async Task Only_Apache_keeps_the_reserved_space_of_a_closed_log(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind, "txnLogSizeLimitInKb=1", "preAllocSize=64");
        await WriteAndKillAsync(server);

        var length = new FileInfo(Path.Combine(server.VersionDirectory, "log.1")).Length;

        Assert.Equal(kind == ServerKind.Apache, length >= 64 * 1024);
    }

    [Theory, EachServer]
    public async Task Only_Apache_shares_its_data_directory_with_a_second_server(ServerKind kind)
    {
        await using var first = await ServerProcess.StartAsync(kind);
        await using var second = ServerProcess.Create(kind);
        second.Configure([$"dataDir={first.DataDirectory}"]);

        if (kind == ServerKind.Quoll)
            await AssertRefusesAsync(second, "another server");
        else
            Assert.True(await StartsWithAsync(second, "/zookeeper"));
    }

    [Theory, EachServer]
    public async Task Only_Quoll_starts_with_the_basic_election(ServerKind kind)
    {
        await using var server = ServerProcess.Create(kind);
        var line = $"server.1=127.0.0.1:{LoopbackPorts.Free()}:{LoopbackPorts.Free()}";
        server.Configure([line, "standaloneEnabled=false", "initLimit=10", "syncLimit=5", "electionAlg=0"]);
        var id = Path.Combine(server.DataDirectory, "myid");
        await File.WriteAllTextAsync(id, "1", TestContext.Current.CancellationToken);

        if (kind == ServerKind.Quoll)
            Assert.True(await StartsWithAsync(server, "/zookeeper"));
        else
            await AssertRefusesAsync(server, "Invalid electionAlg value");
    }

    [Theory, EachServer]
    public async Task Only_Apache_serves_with_an_RSA_key_of_1024_bits(ServerKind kind)
    {
        using var authority = await OpenSslAuthority.StartAsync();
        var port = LoopbackPorts.Free();
        await using var server = ServerProcess.Create(kind);
        server.Configure(
        [
            "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory", "ssl.clientAuth=none",
            $"secureClientPort={port}", "secureClientPortAddress=127.0.0.1",
            $"ssl.keyStore.location={await authority.IssueAsync("server", key: "rsa:1024")}",
        ]);

        if (kind == ServerKind.Quoll)
        {
            await AssertRefusesAsync(server, "key too small");
            return;
        }

        await server.StartAsync();
        await authority.RunAsync(
            $"printf ruok | openssl s_client -connect 127.0.0.1:{port} -quiet -cipher ALL:@SECLEVEL=0 | grep imok");
    }

    // Apache's server would open its port to other machines, and 3.8 has no command for snapshots.
    [Fact, Trait("server", "Quoll")]
    public async Task By_default_the_admin_server_is_on_loopback_and_has_no_rate_limit()
    {
        const string Super = $"digest super:{ServerProcess.SuperPassword}";
        var port = LoopbackPorts.Free();
        await using var server = await Observations.StartAsync("admin.enableServer=true", $"admin.serverPort={port}");
        using var web = new WebCaller(port);

        var listener = Assert.Single(await Observations.SocketsAsync($"-l sport = {port}"));
        Assert.Contains($"127.0.0.1:{port}", listener, StringComparison.Ordinal);
        Assert.Equal(200, await web.StatusAsync("/commands/snapshot", Super));
        Assert.Equal(200, await web.StatusAsync("/commands/snapshot", Super));
    }

    private static async Task WriteAndKillAsync(ServerProcess server)
    {
        using var client = await WireClient.OpenAsync(server.Port);
        foreach (var path in (string[])["/a", "/b", "/c"])
            Assert.Equal(0, (await client.CreateAsync(path, new byte[2_000])).Error);
        server.Kill();
    }

    private static async Task<bool> StartsWithAsync(ServerProcess server, string path)
    {
        await server.StartAsync();
        using var client = await WireClient.OpenAsync(server.Port);
        return await client.ExistsAsync(path);
    }

    private static async Task AssertRefusesAsync(ServerProcess server, string reason)
    {
        server.Begin();
        Assert.NotEqual(0, await server.EndAsync());
        Assert.True(server.WholeOutput.Contains(reason, StringComparison.Ordinal), server.Output);
    }
}
