using System.Text.Json;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Tools;

public sealed class ServerHealthTests
{
    [Theory]
    [InlineData("This ZooKeeper instance is not currently serving requests", "None", false)]
    [InlineData("not currently serving requests\nZxid: 0x2\nDisk: hangs\nLogged: 0x1", "None hung-disk", false)]
    [InlineData("Mode: read-only", "None", true)]
    [InlineData("Mode: standalone", "Standalone", true)]
    [InlineData("Mode: leader\nDisk: full", "Leader full-disk", true)]
    [InlineData("Mode: observer\nDisk: hangs", "Observer hung-disk", true)]
    [InlineData("Mode: follower\nLease: ended; requests wait\nDisk: full", "Follower no-lease", false)]
    public void A_server_is_ready_while_it_answers_requests(string srvr, string state, bool isReady)
    {
        var server = SurveyedServer.Parse("zk1:2181", srvr);

        Assert.Equal((state, isReady), ($"{server.Role} {server.Fault?.Kind.Code()}".Trim(), server.IsReady));
    }

    [Fact]
    public void Reports_are_exchanged_with_the_last_release()
    {
        const string Released = """
            {"server":{"name":"zk1:2181","id":1,"self":true,"role":"leader","why":""},"members":null,
            "learners":[2,3],"numbers":{},"ofTree":[{"code":"later","weight":1,"what":"","advice":""}],
            "secret":{"use":"none","fingerprint":null},"brokenLinks":[],"advice":[],
            "revoked":{"subjects":0,"fingerprint":"","isFileUnusable":false},
            "room":{"plain":0,"tlsBytes":0,"freeSlots":null,"freePlain":1,"freeTlsBytes":1}}
            """;

        var report = JsonSerializer.Deserialize(Released, SurveyJson.Default.OwnReport)!;
        var written = JsonSerializer.SerializeToNode(report, SurveyJson.Default.OwnReport)!;

        Assert.Equal((ServerRole.Leader, Weight.Warning), (report.Server.Role, report.OfTree[0].Weight));
        Assert.Empty(OwnReports.From(report).BrokenLinks);
        Assert.Equal("later", report.OfTree[0].Code);
        Assert.Equal("leader", (string?)written["server"]!["role"]);
        Assert.Equal(1, (int?)written["ofTree"]![0]!["weight"]);
    }
}
