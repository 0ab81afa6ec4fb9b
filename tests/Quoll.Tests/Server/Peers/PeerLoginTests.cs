using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Server.Config;
using Quoll.Server.Peers;

namespace Quoll.Tests.Server.Peers;

public sealed class PeerLoginTests
{
    [Theory]
    [InlineData("zkquorum/zk1@REALM", "zk1")]
    [InlineData("other/zk1@REALM", "zk1")]
    [InlineData("zkquorum/zk1@ELSEWHERE", null)]
    [InlineData("zkquorum/zk1@realm", null)]
    [InlineData("zk1@REALM", null)]
    [InlineData("a/zk1/b@REALM", null)]
    [InlineData("""a\/zk1@REALM""", null)]
    public void A_server_that_logs_in_by_Kerberos_has_a_host_in_the_same_realm(string principal, string? host) =>
        Assert.Equal(host, PeerLogin.HostOf(principal, "REALM"));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_caller_without_a_login_can_report_addresses_only_if_this_server_does_not_log_in(bool logsIn)
    {
        var config = new ServerConfig { PeerLogin = new PeerLoginSettings { IsOn = true, LogsIn = logsIn } };
        var connections = new PeerConnections(
            config, new MemberList(config.Quorum), null, socket => new(socket), NullLogger.Instance);

        Assert.Equal(!logsIn, connections.IsAuthenticated(new DefaultConnectionContext()));
    }
}
