using System.Net.Sockets;
using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Recipes;

namespace Quoll.Interop.Sessions;

/// <summary>Streams of events and caches, after changes that were made while their client had no connection.</summary>
public sealed class ResumeTests : IAsyncDisposable
{
    private ServerProcess _server = null!;
    private ZooKeeperClient _reader = null!;
    private ZooKeeperClient _writer = null!;
    private Socket _socket = null!;
    private Task _mayConnect = Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        // A skipped test has started nothing.
        if (_server is null)
            return;
        await _reader.DisposeAsync();
        await _writer.DisposeAsync();
        await _server.DisposeAsync();
        _socket.Dispose();
    }

    [Theory]
    [InlineData(ServerKind.Quoll, "Created /a,DataChanged /a,Deleted /a")]
    [InlineData(ServerKind.Apache, "Resync /", Traits = ["server", "Apache"])]
    public async Task A_stream_has_the_missed_events_or_a_resync_also_after_a_restart(ServerKind kind, string expected)
    {
        await StartAsync(kind);
        await using var stream = await _reader.WatchAsync("/", WatchMode.PersistentRecursive);

        await WithoutConnectionAsync(async () =>
        {
            await _writer.CommitAsync(new Transaction().Create("/app/a").Set("/app/a", default).Create("/apple"));
            await _writer.CreateAsync("/app/secret", default, new CreateOptions { Acl = AclEntry.Creator });
            await _writer.DeleteAsync("/app/a");
            _server.Kill();
            await _server.StartAsync();
        });

        Assert.Equal(expected, string.Join(',', await ReadAsync(stream)));
    }

    [Theory]
    [InlineData(10, 3_000)]
    [InlineData(2_000, 1)]
    public async Task More_events_than_the_buffer_takes_arrive_unless_the_server_lacks_them(int length, int expected)
    {
        await StartAsync(ServerKind.Quoll);
        await using var stream = await _reader.WatchAsync("/", WatchMode.PersistentRecursive);

        await WithoutConnectionAsync(() => CreateAsync(3_000, new string('x', length)));

        var events = await ReadAsync(stream);
        Assert.Equal((expected, expected == 1), (events.Count, events.Contains("Resync /")));
    }

    [Fact]
    public async Task A_cache_reads_only_what_has_changed_and_is_fresh_only_then()
    {
        await StartAsync(ServerKind.Quoll);
        await CreateAsync(1_000, "n");
        await using var cache = new TreeCache(_reader, "/");
        await cache.Ready;
        await _server.AskAsync("srst");

        await WithoutConnectionAsync(() => CreateAsync(10, "new"));
        await _server.UntilAsync("the cache is fresh", () => cache.IsFresh);

        Assert.Equal(1_011, cache.Snapshot.Count);
        Assert.Matches(@"Received: \d\d\n", await _server.AskAsync("srvr"));
    }

    [Theory]
    [InlineData(ServerKind.Quoll)]
    [InlineData(ServerKind.Apache, Traits = ["server", "Apache"])]
    public async Task A_restart_repairs_a_cache_after_changes_of_acls_that_are_only_in_the_snapshot(ServerKind kind)
    {
        await StartAsync(kind, "snapCount=100");
        await _writer.CreateAsync("/app/revealed", default, new CreateOptions { Acl = AclEntry.Creator });
        await _writer.CreateAsync("/app/hidden");
        await using var cache = new TreeCache(_reader, "/");
        await cache.Ready;
        await _writer.SetAclAsync("/app/revealed", AclEntry.Open);
        await _writer.SetAclAsync("/app/hidden", AclEntry.Creator);
        await CreateAsync(100, "n");
        await _server.UntilAsync(
            "there is a new snapshot",
            () => Directory.GetFiles(_server.VersionDirectory, "snapshot.*")
                .Any(file => Path.GetExtension(file) is not (".0" or ".tmp")));
        await _reader.CreateAsync("/last");

        await WithoutConnectionAsync(async () =>
        {
            _server.Kill();
            await _server.StartAsync();
        });
        await _server.UntilAsync("the cache is fresh", () => cache.IsFresh);

        Assert.NotNull(cache.Snapshot.Find("/revealed"));
        Assert.Null(cache.Snapshot.Find("/hidden"));
    }

    private async Task StartAsync(ServerKind kind, params string[] settings)
    {
        _server = await ServerProcess.StartAsync(kind, ["maxSessionTimeout=120000", .. settings]);
        var options = new ZooKeeperClientOptions
        {
            ConnectionString = _server.Address,
            SessionTimeout = TimeSpan.FromMinutes(2),
        };
        _writer = await ZooKeeperClient.ConnectAsync(options with { Credentials = [Credential.Digest("ann", "x")] });
        await _writer.CreateAsync("/app");
        _reader = await ZooKeeperClient.ConnectAsync(options with
        {
            ConnectionString = $"{_server.Address}/app",
            Connect = async (host, port, stop) =>
            {
                await _mayConnect.WaitAsync(stop);
                _socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await _socket.ConnectAsync(host, port, stop);
                return new NetworkStream(_socket, ownsSocket: true);
            },
        });
    }

    private async Task CreateAsync(int count, string name) =>
        await Task.WhenAll(Enumerable.Range(0, count).Select(i => _writer.CreateAsync($"/app/{name}{i}").AsTask()));

    private async Task WithoutConnectionAsync(Func<Task> change)
    {
        var over = new TaskCompletionSource();
        _mayConnect = over.Task;
        _socket.Shutdown(SocketShutdown.Both);
        await _server.UntilAsync("the client notices", () => _reader.State.State == ConnectionState.Suspended);
        await change();
        over.SetResult();
    }

    // The events after the first resync, up to a change on the new connection.
    private async Task<List<string>> ReadAsync(WatchSubscription stream)
    {
        await _reader.CreateAsync("/end");
        using var late = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        return await stream.Skip(1).TakeWhile(change => change.Path != "/end")
            .Select(change => $"{change.Kind} {change.Path}").ToListAsync(late.Token);
    }
}
