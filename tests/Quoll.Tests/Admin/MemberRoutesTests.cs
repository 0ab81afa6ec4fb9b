using System.Net;
using Quoll.Admin.Api;
using Quoll.Core.Quorum;
using Quoll.Server.Config;

namespace Quoll.Tests.Admin;

public sealed class MemberRoutesTests
{
    [Theory]
    [InlineData("127.0.0.1", 2281, "zk2:2888:3888:participant", false)]
    [InlineData("::1", 2281, "zk2:2888:3888:participant", false)]
    [InlineData("127.0.0.1", null, "zk2:2888:3888:participant", true)]
    [InlineData("127.0.0.1", 2281, "zk2:2888:3888:participant;0.0.0.0:2181", true)]
    [InlineData("127.0.0.1", 2281, "127.0.0.2:2888:3888:participant", true)]
    [InlineData("10.0.0.1", 2281, "zk2:2888:3888:participant", true)]
    [InlineData(null, 2281, "zk2:2888:3888:participant", true)]
    public void A_plaintext_port_on_loopback_is_not_guessed_for_another_machine_if_there_is_TLS(
        string? address, int? securePort, string entry, bool isPlain)
    {
        var members = EnsembleConfig.Parse($"server.1=zk1:2888:3888:participant\nserver.2={entry}\nversion=0")!;
        var config = new ServerConfig
        {
            Listen = new() { Port = 2181, Address = address is null ? null : IPAddress.Parse(address) },
            Tls = new() { Port = securePort },
            Quorum = new() { Ensemble = members },
        };

        Assert.Equal(isPlain, MemberRoutes.HasPlainPort(config, members.Members[2]));
    }
}
