using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Core.Quorum;
using Quoll.Server.Config;
using Quoll.Server.Host;

namespace Quoll.Tests.Server;

public sealed class LocalMembersTests
{
    [Fact]
    public async Task A_server_moves_to_its_new_port_as_soon_as_another_program_has_left_it()
    {
        var config = new ServerConfig { Quorum = new QuorumSettings { Ensemble = ListWith(2181), ServerId = 1 } };
        var attempts = 0;
        var opened = new TaskCompletionSource<Member>();
        var members = new LocalMembers(config, written: 0, Open, NullLogger.Instance);

        members.Take(ListWith(2182));

        Assert.Equal(2182, (await opened.Task.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken)).ClientPort);
        await members.StopAsync();
        Assert.Equal(2, attempts);

        void Open(Member self)
        {
            if (++attempts == 1)
                throw new SocketException((int)SocketError.AddressAlreadyInUse);
            opened.SetResult(self);
        }
    }

    private static EnsembleConfig ListWith(int port) =>
        new([Member.Parse(1, $"a:1:2;{port}", out _)!, Member.Parse(2, "b:1:2;2181", out _)!]);
}
