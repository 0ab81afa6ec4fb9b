using System.Buffers.Binary;
using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using static Quoll.Interop.Config.Observations;

namespace Quoll.Interop.Config;

/// <summary>The keys of the files, and of the znodes that the server deletes by itself.</summary>
[Trait("server", "Quoll")]
public sealed class DataKeyTests
{
    private const string ChecksOften = "znode.container.checkIntervalMs=50";

    /// <summary>The path <c>/</c>, which ends the tree in a snapshot, and each checksum.</summary>
    private static ReadOnlySpan<byte> Mark => [0, 0, 0, 1, (byte)'/'];

    [Fact]
    [Keys("dataDir", "dataLogDir", "preAllocSize", "snapshot.compression.method")]
    public async Task Snapshots_and_logs_have_their_own_directories_and_forms()
    {
        using var logs = new TempDirectory();
        await using var server = await StartAsync($"dataLogDir={logs.Path}", "preAllocSize=24576", "snapshot.compression.method=gz");
        using var client = await RawClient.OpenAsync(server.Port);

        Assert.Equal(24 << 20, new FileInfo(Assert.Single(Directory.GetFiles(logs.File("version-2"), "log.*"))).Length);
        Assert.Empty(Files(server, "log.*"));
        Assert.Equal([0x1f, 0x8b], File.ReadAllBytes(Assert.Single(Files(server, "snapshot.*.gz")))[..2]);
    }

    /// <summary>The defaults allow for far more than these changes.</summary>
    [Theory]
    [Keys("snapCount", "snapSizeLimitInKb", "txnLogSizeLimitInKb")]
    [InlineData("snapCount=10", "snapshot.*")]
    [InlineData("snapSizeLimitInKb=10", "snapshot.*")]
    [InlineData("txnLogSizeLimitInKb=10", "log.*")]
    public async Task A_new_file_begins_at_the_limit(string setting, string files)
    {
        await using var server = await StartAsync(setting, "preAllocSize=64");

        await WriteUntilAsync(server, $"there are three files {files}", () => Files(server, files).Length >= 3);
    }

    [Theory]
    [Keys("digest.enabled", "serializeLastProcessedZxid.enabled", "closeSessionTxn.enabled")]
    [InlineData("", 4, 2)]
    [InlineData("digest.enabled=false", 2, 2)]
    [InlineData("serializeLastProcessedZxid.enabled=false closeSessionTxn.enabled=false", 3, 1)]
    public async Task The_files_lack_the_parts_that_are_turned_off(string settings, int marksInSnapshot, int pathsInLog)
    {
        await using var server = await StartAsync(settings.Split(' '));
        using var client = await RawClient.OpenAsync(server.Port);
        await client.CreateAsync("/ephemeral", [], flags: 1);
        await client.EndSessionAsync();
        await server.StopAsync();

        Assert.Equal(marksInSnapshot, File.ReadAllBytes(Assert.Single(Files(server, "snapshot.0"))).AsSpan().Count(Mark));
        Assert.Equal(pathsInLog, File.ReadAllBytes(Assert.Single(Files(server, "log.*"))).AsSpan().Count("/ephemeral"u8));
    }

    /// <summary>A server purges when it starts, and then after each interval.</summary>
    [Fact]
    [Keys("autopurge.snapRetainCount", "autopurge.purgeInterval")]
    public async Task Old_snapshots_are_deleted_again_and_again_but_the_newest_are_kept()
    {
        string[] often = ["snapCount=2", "preAllocSize=64"];
        await using var server = await StartAsync([.. often, "autopurge.purgeInterval=0"]);
        await WriteUntilAsync(server, "there are eight snapshots", () => Files(server, "snapshot.*").Length >= 8);

        await RestartAsync(server, [.. often, "autopurge.snapRetainCount=6", "autopurge.purgeInterval=100ms"]);

        await server.UntilSaidAsync("old snapshots and logs");
        var kept = Files(server, "snapshot.*");
        Assert.InRange(kept.Length, 6, 7);
        await WriteUntilAsync(server, "these are deleted, too", () => !kept.Any(File.Exists));
    }

    /// <summary>With the defaults, the first check would come after a minute, and would leave these containers.</summary>
    [Fact]
    [Keys("znode.container.checkIntervalMs", "znode.container.maxNeverUsedIntervalMs", "znode.container.maxPerMinute")]
    public async Task Containers_that_were_never_used_are_deleted_at_the_given_rate()
    {
        await using var server = await StartAsync(
            ChecksOften, "znode.container.maxNeverUsedIntervalMs=1", "znode.container.maxPerMinute=120");
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        string[] paths = ["/a", "/b", "/c", "/d"];

        await AssertLastsAsync(3 * 500, async () =>
        {
            await client.CommitAsync(paths.Aggregate(new Transaction(), (all, path) => all.Create(path, default, CreateMode.Container)));
            foreach (var path in paths)
                await UntilGoneAsync(client, path);
        });
    }

    [Fact]
    [Keys("extendedTypesEnabled", "emulate353TTLNodes")]
    public async Task A_znode_with_a_time_to_live_in_the_format_of_3_5_3_expires()
    {
        const long Ttl = 0x12_3456_789a;
        var owner = new byte[8];
        BinaryPrimitives.WriteInt64BigEndian(owner, (-1L << 56) | Ttl);
        await using var server = await StartAsync(
            "extendedTypesEnabled=true", "digest.enabled=false", "snapCount=2", "preAllocSize=64", "autopurge.purgeInterval=0");
        await using (var first = await ZooKeeperClient.ConnectAsync(server.Address))
            await first.CreateAsync("/old", default, new() { Mode = CreateMode.PersistentTtl, Ttl = TimeSpan.FromMilliseconds(Ttl) });
        await WriteUntilAsync(server, "a snapshot has the znode", () => Files(server, "snapshot.*").Any(HasOwner));
        await server.StopAsync();
        foreach (var snapshot in Array.FindAll(Files(server, "snapshot.*"), HasOwner))
            Replace(snapshot, owner, long.MinValue | 1);

        // Without the key, it would be an ephemeral znode, which can have no children.
        await RestartAsync(server, "digest.enabled=false", "emulate353TTLNodes=true", "znode.container.checkIntervalMs=2000000000");
        using (var witness = await RawClient.OpenAsync(server.Port))
        {
            Assert.Equal(ErrorCode.Ok, (await witness.CreateAsync("/old/child", [], flags: 1)).Error);
            await witness.EndSessionAsync();
        }

        await RestartAsync(server, "digest.enabled=false", "emulate353TTLNodes=true", ChecksOften);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await UntilGoneAsync(client, "/old");

        bool HasOwner(string snapshot) => File.ReadAllBytes(snapshot).AsSpan().IndexOf(owner) >= 0;
    }

    private static string[] Files(ServerProcess server, string pattern) => Directory.GetFiles(server.VersionDirectory, pattern);

    private static Task UntilGoneAsync(ZooKeeperClient client, string path) =>
        Deadline.UntilAsync(TimeSpan.FromSeconds(45), $"{path} is gone", async () => await client.ExistsAsync(path) is null);

    private static async Task WriteUntilAsync(ServerProcess server, string what, Func<bool> holds)
    {
        using var client = await RawClient.OpenAsync(server.Port);
        await Deadline.UntilAsync(WaitTimeout, what, async () =>
        {
            for (var i = 0; i < 5; i++)
                await client.DoAsync(Ask.SetData("/", new byte[2000]));
            return holds();
        }, () => server.Output);
        await client.EndSessionAsync();
    }

    /// <summary>Replaces a number in a snapshot without a digest. Such a file ends with the Adler-32 of the rest, and a mark.</summary>
    private static void Replace(string snapshot, byte[] old, long number)
    {
        var bytes = File.ReadAllBytes(snapshot);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(bytes.AsSpan().IndexOf(old)), number);
        var end = bytes.Length - Mark.Length - sizeof(long);
        var (low, high) = (1L, 0L);
        foreach (var one in bytes.AsSpan(0, end))
        {
            low = (low + one) % 65_521;
            high = (high + low) % 65_521;
        }

        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(end), (high << 16) | low);
        File.WriteAllBytes(snapshot, bytes);
    }
}
