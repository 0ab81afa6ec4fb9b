using System.Net.Sockets;
using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Recipes;

namespace Quoll.Interop.Recipes;

/// <summary>Confirmed writes end if they are too large for the server, and otherwise survive failovers.</summary>
public sealed class LargeConfirmedWriteTests
{
    private const int Large = 3 << 20;
    private int _connections;
    private int _requestsToLose;
    private int _repliesToLose;

    [Theory]
    [EachServer]
    public async Task A_write_above_the_default_limit_fails_after_three_attempts(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        await ForEachWriteAsync(server, new byte[1_100_000], async write =>
        {
            var failure = await Assert.ThrowsAsync<ConnectionLossException>(write);
            Assert.Contains("jute.maxbuffer", failure.Message, StringComparison.Ordinal);
            Assert.Equal(3, _connections);
        });
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_legal_large_write_succeeds_if_its_third_attempt_is_applied(int lostReplies)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, "jute.maxbuffer=4194304");
        await ForEachWriteAsync(server, new byte[Large], async write =>
        {
            (_requestsToLose, _repliesToLose) = (2, lostReplies);
            Assert.Equal(Large, (await write()).Data.Length);
            Assert.Equal(2 + lostReplies, _connections);
        });
    }

    // Each write that the check receives returns the znode as it is afterwards.
    private async Task ForEachWriteAsync(ServerProcess server, byte[] data, Func<Func<Task<Znode>>, Task> check)
    {
        await using var client = await ZooKeeperClient.ConnectAsync(
            new ZooKeeperClientOptions { ConnectionString = server.Address, Connect = ConnectAsync });
        await using var held = await new DistributedLock(client, "/lock").AcquireAsync();
        await client.CommitAsync(new Transaction().Create("/c").Create("/d").Create("/e"));
        var writes = new Dictionary<string, Func<string, Task>>
        {
            ["/a"] = path => client.CreateConfirmedAsync(path, data).AsTask(),
            ["/b"] = path => held.Fenced.CreateConfirmedAsync(path, data).AsTask(),
            ["/c"] = path => client.SetConfirmedAsync(path, data, 0).AsTask(),
            ["/d"] = path => held.Fenced.SetConfirmedAsync(path, data, 0).AsTask(),
            ["/e"] = path => held.Fenced.SetConfirmedAsync(path, data).AsTask(),
        };
        foreach (var (path, write) in writes)
        {
            _connections = 0;
            await check(async () =>
            {
                await write(path).WaitAsync(TimeSpan.FromMinutes(2));
                return await client.GetAsync(path);
            });
        }
    }

    private async ValueTask<Stream> ConnectAsync(string host, int port, CancellationToken token)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(host, port, token);
        _connections++;
        return new BreakingStream(this, socket);
    }

    private sealed class BreakingStream(LargeConfirmedWriteTests test, Socket socket)
        : NetworkStream(socket, ownsSocket: true)
    {
        private const int PingReplyLength = 20;
        private volatile bool _losesReply;

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (buffer.Length >= Large)
            {
                if (test._requestsToLose-- > 0)
                    throw new IOException("the test dropped the request");
                _losesReply = test._repliesToLose-- > 0;
            }

            return base.WriteAsync(buffer, cancellationToken);
        }

        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var count = await base.ReadAsync(buffer, cancellationToken);
            return _losesReply && count > PingReplyLength ? throw new IOException("the test dropped the reply") : count;
        }
    }
}
