using System.Text;
using Quoll.Cli;
using Quoll.Cli.Members;

namespace Quoll.Tests.Cli;

/// <summary>The file of <c>reconfig -file</c>. A server that is missing from the result leaves the ensemble.</summary>
public sealed class MemberListFileTests
{
    private const string First = "server.1=zk1:2888:3888;2181";
    private const string Second = "server.2=zk2:2888:3888;2181";
    private readonly List<string> _warnings = [];

    [Theory]
    [InlineData("server.2: zk2:2888:3888;2181")]
    [InlineData("server.2 zk2:2888:3888;2181")]
    [InlineData("  server.2\t=\tzk2:2888:3888;2181 \r\n")]
    [InlineData("server.2=zk2:2888:\\\r\n    3888;2181")]
    [InlineData(@"server.2=zk2\:2888\:3888;2181")]
    [InlineData($"#server.3=zk3:2888:3888\n! server.4=zk4:2888:3888\r{Second}\nversion=100000000")]
    public void The_syntax_is_that_of_Java_properties(string text) =>
        Assert.Equal([First, Second], Parse($"\uFEFF{First}\n{text}"));

    [Fact]
    public void The_stat_that_config_prints_is_ignored()
    {
        Assert.Equal([First], Parse($"{First}\ncZxid = 0x0\nmtime = Mon Jan 04 10:27:16 UTC 2027\ncversion = 0"));
        Assert.Empty(_warnings);
    }

    [Fact]
    public void A_file_in_UTF16_is_read() =>
        Assert.Equal([First], MemberListFile.Parse("f", Encoding.Unicode.GetBytes($"\uFEFF{First}"), _warnings.Add));

    [Fact]
    public void A_whole_configuration_gives_its_servers_groups_and_weights()
    {
        var entries = Parse($"""
            tickTime=2000
            dataDir=C:\data\zk
            ssl.keyStore.password=a:1:2
            superUser.1=5
            plugin.address=collector:4317
            {First}
            group.1=1
            weight.1=2
            """);

        Assert.Equal([First, "group.1=1", "weight.1=2"], entries);
        Assert.Empty(_warnings);
    }

    [Theory]
    [InlineData("sever.2=zk2:2888:3888;2181")]
    [InlineData("server.1=zk2:2888:3888")]
    [InlineData("Server.2=zk2:2888:3888:observer")]
    [InlineData("server2=[fd00::2]:2888:3888|zk2:2888:3888")]
    [InlineData("server 2 = zk2:2888:3888")]
    [InlineData("server_2=\"zk2:2888:3888\" # new")]
    [InlineData($"\uFEFF{Second}")]
    [InlineData($"- {Second}")]
    [InlineData($"dataDir=C:\\data\\\n{Second}")]
    [InlineData($"tickTime=2000{Second}")]
    [InlineData(@"server.2=zk\u2:2888:3888")]
    public void A_server_is_never_left_out_by_mistake(string text) =>
        Assert.StartsWith("f:2: ", Assert.Throws<UsageException>(() => Parse($"{First}\n{text}")).Message);

    [Theory]
    [InlineData("Weight.1=0")]
    [InlineData("gruop.1=1:2")]
    public void A_misspelt_weight_or_group_gets_a_warning(string text)
    {
        Assert.Equal([First], Parse($"{First}\n{text}"));
        Assert.StartsWith("f:2: the unknown key", Assert.Single(_warnings));
    }

    [Fact]
    public void A_file_without_servers_is_refused() =>
        Assert.Contains("has no line server.N", Assert.Throws<UsageException>(() => Parse("weight.1=1")).Message);

    private string[] Parse(string text) => MemberListFile.Parse("f", Encoding.UTF8.GetBytes(text), _warnings.Add);
}
