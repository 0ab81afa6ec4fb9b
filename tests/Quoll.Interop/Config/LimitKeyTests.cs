using System.Globalization;
using System.Text.RegularExpressions;
using Quoll.Interop.Disk;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using static Quoll.Interop.Config.Observations;

namespace Quoll.Interop.Config;

/// <summary>The keys that limit sessions, connections and requests.</summary>
[Trait("server", "Quoll")]
public sealed partial class LimitKeyTests : IDisposable
{
    private const string Weighted = "connection_throttle_weight_enabled=true ";
    private readonly TempDirectory _files = new();
    private readonly List<RawClient> _clients = [];

    private string Fault => _files.File("fault");

    public void Dispose()
    {
        _clients.ForEach(client => client.Dispose());
        _files.Dispose();
    }

    [Theory]
    [Keys("tickTime", "minSessionTimeout", "maxSessionTimeout")]
    [InlineData("tickTime=700", 1400, 14_000)]
    [InlineData("minSessionTimeout=3333 maxSessionTimeout=44444", 3333, 44_444)]
    public async Task A_session_gets_a_timeout_within_the_limits(string settings, int shortest, int longest)
    {
        await using var server = await StartAsync(settings.Split(' '));
        using var hasty = await RawClient.OpenAsync(server.Port, timeout: 1);
        using var patient = await RawClient.OpenAsync(server.Port, timeout: 1_000_000);

        Assert.Equal((shortest, longest), (hasty.Timeout, patient.Timeout));
    }

    [Theory]
    [Keys("maxClientCnxns", "maxCnxns")]
    [InlineData("maxClientCnxns=3")]
    [InlineData("maxCnxns=3")]
    public async Task A_connection_beyond_the_limit_is_refused(string setting)
    {
        await using var server = await StartAsync([setting, .. LastingSessions]);

        // The connection that has asked whether the server runs may still count.
        await UntilAdmittedAsync(server, sessions: 3);

        Assert.Null(await TryOpenAsync(server));
    }

    /// <summary>No token is added during the test. New sessions leave a quarter of the tokens.</summary>
    [Theory]
    [Keys("connection_throttle_tokens", "connection_throttle_fill_time", "connection_throttle_weight_enabled")]
    [Keys("connection_throttle_global_session_weight", "connection_throttle_local_session_weight")]
    [Keys("connection_throttle_renew_session_weight")]
    [InlineData("", 6, 2)]
    [InlineData(Weighted + "connection_throttle_global_session_weight=10 connection_throttle_renew_session_weight=4", 6, 5)]
    [InlineData(Weighted + "connection_throttle_local_session_weight=2 localSessionsEnabled=true", 9, 3)]
    public async Task Sessions_begin_and_resume_while_there_are_tokens(string settings, int begun, int resumed)
    {
        await using var ensemble = await StartAloneAsync(
            ["connection_throttle_tokens=8", "connection_throttle_fill_time=2000000000", .. LastingSessions, .. settings.Split(' ')]);

        Assert.Equal(begun, await CountAdmittedAsync(ensemble.Servers[0], resumes: null));
        Assert.Equal(resumed, await CountAdmittedAsync(ensemble.Servers[0], resumes: _clients[0]));
    }

    /// <summary>A token is added each 100 ms. With the default count, it would take a day.</summary>
    [Fact]
    [Keys("connection_throttle_fill_count")]
    public async Task Tokens_are_added_at_the_given_rate()
    {
        await using var ensemble = await StartAloneAsync(
            "connection_throttle_tokens=1", "connection_throttle_fill_time=100000000", "connection_throttle_fill_count=1000000");

        await UntilAdmittedAsync(ensemble.Servers[0], sessions: 3);
    }

    /// <summary>The ACL entry <c>auth</c> becomes the user's name, so that the record is longer than the request.</summary>
    [Fact]
    [Keys("jute.maxbuffer", "jute.maxbuffer.extrasize")]
    public async Task A_request_and_its_record_have_limits_of_their_own()
    {
        await using var server = await StartAsync("jute.maxbuffer=4096", "jute.maxbuffer.extrasize=1024");
        using var client = await RawClient.OpenAsync(server.Port);
        await LogInAsync(client, $"{new string('a', 3000)}:secret");

        Assert.Equal(ErrorCode.Ok, await CreateAsync("/fits", 1500));
        Assert.Equal(ErrorCode.MarshallingError, await CreateAsync("/long-record", 3000));
        await Assert.ThrowsAsync<EndOfStreamException>(() => client.CreateAsync("/long-request", new byte[4096]));

        async Task<ErrorCode> CreateAsync(string path, int bytes) =>
            (await client.CallAsync(Ask.Create(path, new byte[bytes], acl: new AclLine(31, "auth", "")))).Error;
    }

    [Fact]
    [Keys("globalOutstandingLimit")]
    public async Task The_server_stops_reading_requests_at_the_limit()
    {
        await using var server = await StartOnFaultyDiskAsync("globalOutstandingLimit=5");
        using var client = await RawClient.OpenAsync(server.Port);
        await File.WriteAllTextAsync(Fault, "sync-hangs");

        await CreateAtOnceAsync(client, 50);

        await Deadline.UntilAsync(WaitTimeout, "the limit is reached", async () => await OutstandingAsync(server) >= 5);
        Assert.InRange(await OutstandingAsync(server), 5, 6);
        File.Delete(Fault);
        for (var i = 0; i < 50; i++)
            Assert.Equal(ErrorCode.Ok, (await client.ReadReplyAsync()).Error);
    }

    /// <summary>Each sync takes 150 ms.</summary>
    [Fact]
    [Keys("request_throttle_max_requests", "throttled_op_wait_time", "fsync.warningthresholdms")]
    public async Task A_change_that_has_waited_too_long_for_a_slow_disk_fails_and_the_log_says_why()
    {
        await using var server = await StartOnFaultyDiskAsync(
            "request_throttle_max_requests=1", "throttled_op_wait_time=10", "fsync.warningthresholdms=100");
        using var client = await RawClient.OpenAsync(server.Port);
        await File.WriteAllTextAsync(Fault, "sync-slow");

        await CreateAtOnceAsync(client, 2);

        Assert.Equal(ErrorCode.Ok, (await client.ReadReplyAsync()).Error);
        Assert.Equal(ErrorCode.ThrottledOp, (await client.ReadReplyAsync()).Error);
        await server.UntilSaidAsync("syncing the log took");
    }

    [Fact]
    [Keys("forceSync")]
    public async Task Without_syncs_a_change_is_confirmed_although_no_sync_would_return()
    {
        await using var server = await StartOnFaultyDiskAsync("forceSync=no");
        using var client = await RawClient.OpenAsync(server.Port);
        await File.WriteAllTextAsync(Fault, "sync-hangs");

        Assert.Equal(ErrorCode.Ok, (await client.CreateAsync("/unsynced", [])).Error);
    }

    private static Task CreateAtOnceAsync(RawClient client, int count) => client.SendAsync(
        Enumerable.Range(0, count).SelectMany(i => client.Frame(Ask.Create($"/{i}"))).ToArray());

    private static async Task<int> OutstandingAsync(ServerProcess server) =>
        int.Parse(Outstanding().Match(await server.AskAsync("srvr")).Groups[1].Value, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"Outstanding: (\d+)")]
    private static partial Regex Outstanding();

    private async Task<ServerProcess> StartOnFaultyDiskAsync(params string[] settings) => await ServerProcess.StartAsync(
        ServerKind.Quoll, await DiskFailureTests.FaultsAsync(_files, Fault), [.. LastingSessions, .. settings]);

    private Task UntilAdmittedAsync(ServerProcess server, int sessions) => Deadline.UntilAsync(
        WaitTimeout, $"{sessions} sessions", async () => await AdmitsAsync(server, resumes: null) && _clients.Count == sessions);

    private async Task<int> CountAdmittedAsync(ServerProcess server, RawClient? resumes)
    {
        var count = 0;
        while (count < 30 && await AdmitsAsync(server, resumes))
            count++;
        return count;
    }

    private async Task<bool> AdmitsAsync(ServerProcess server, RawClient? resumes)
    {
        if (await TryOpenAsync(server, resumes) is not { } client)
            return false;
        _clients.Add(client);
        return true;
    }
}
