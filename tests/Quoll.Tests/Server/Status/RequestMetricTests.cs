using System.Runtime.CompilerServices;
using Quoll.Core;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Server.Status;
using Quoll.Tests.Core;

namespace Quoll.Tests.Server.Status;

/// <summary>The metrics by operation and by namespace.</summary>
public sealed class RequestMetricTests
{
    private readonly PeerDriver _driver = new();
    private readonly ServerCounters _counters = new();
    private readonly TestClient _client;
    private ServerConfig _config = new();

    public RequestMetricTests() => _client = _driver.Connect();

    [Fact]
    public void Failed_reads_and_multis_count_but_other_failed_changes_do_not()
    {
        Ask[] asks =
        [
            Ask.Create("/a"), Ask.Create2("/b"), Ask.CreateContainer("/c"), Ask.Create("/a"), Ask.Delete("/none"),
            Ask.GetData("/none"), Ask.GetChildren("/"), Ask.GetChildren2("/a"), Ask.Multi(Ask.Create("/d")),
            Ask.Multi(Ask.Create("/a")), Ask.MultiRead(Ask.GetData("/a")), Ask.Sync("/"), Ask.WhoAmI, Ask.Close,
        ];
        Array.ForEach(asks, ask => _client.Call(ask));

        Assert.Equal(
            "total=13 close_session=1 create=3 create_session=1 get_children=2 get_data=1 multi=2 multi_read=1 sync=1 "
            + "who_am_i=1",
            Mntr("op_count_"));
    }

    [Fact]
    public void A_local_session_counts_when_it_ends()
    {
        var driver = new PeerDriver(new PeerOptions { LocalSessions = true });
        driver.Connect().Call(Ask.Close);

        Assert.Equal(1, driver.Peer.Introspection.Requests.CountOf(OpCode.CloseSession));
    }

    [Fact]
    public void Shared_reads_count_once_beside_those_of_the_turn_and_allocate_nothing()
    {
        _client.Do(Ask.Create("/a", "12345"));
        _client.Do(Ask.Exists("/a"));
        var frame = new Bytes().Int(1).Int((int)OpCode.GetData).Raw(Ask.GetData("/a").Body).ToArray();
        foreach (var reads in new[] { _driver.Peer.AddReads(), _driver.Peer.AddReads() })
        {
            var allocated = 0L;
            for (var i = 0; i < 2; i++)
            {
                var before = GC.GetAllocatedBytesForCurrentThread();
                Assert.True(_driver.Peer.TryRead(reads, _client.Connection, frame, default));
                allocated = GC.GetAllocatedBytesForCurrentThread() - before;
                reads.Lane.Clear();
                _driver.Jump(0);
            }

            Assert.Equal(0, allocated);
        }

        Assert.Equal("avg=74 min=70 max=75 cnt=5 sum=370", Mntr("_a_read_per_namespace"));
        Assert.Equal("data=4", Mntr("op_count_get_"));
        _counters.Reset(_driver.Peer.Introspection);
        Assert.Equal(("", ""), (Mntr("_per_namespace"), Mntr("op_count_")));
    }

    [Fact]
    public void Namespaces_beyond_the_limit_share_a_label_and_a_deleted_one_makes_room()
    {
        _client.Do(Ask.Create("/" + new string('n', NamespaceTable.MaxNameBytes + 1)));
        for (var i = 1; i < NamespaceTable.MaxNames + 2; i++)
            _client.Do(Ask.Create($"/n{i}"));
        Assert.Equal("write_per_namespace=3", Mntr("cnt__other__"));

        _client.Do(Ask.Multi(Ask.Delete("/n1"), Ask.Delete("/n2"), Ask.Create("/n2"), Ask.Create("/new")));

        Assert.Equal("", Mntr("cnt_n1_"));
        Assert.Equal("write_per_namespace=3", Mntr("cnt_n2_"));
        Assert.Equal("write_per_namespace=1", Mntr("cnt_new_"));
        _config = _config with { Auth = _config.Auth with { Enforced = true } };
        Assert.Equal("write_per_namespace=106", Mntr("cnt__hidden__"));
    }

    [Theory]
    [InlineData("acl")]
    [InlineData("login")]
    [InlineData("certificate")]
    public void Names_are_hidden_if_an_anonymous_client_cannot_list_the_root(string protection)
    {
        _client.Do(Ask.Multi(Ask.Create("/secret"), Ask.Create("/secret2")));
        _client.Do(Ask.GetData("/secret"));
        _counters.AddQuotaRefusal("/secret/a");
        Assert.NotEmpty(Mntr("secret"));

        if (protection == "acl")
            _client.Do(Ask.SetAcl("/", -1, new AclLine(31, "ip", "127.0.0.1"), new AclLine(30, "world", "anyone")));
        else if (protection == "login")
            _config = _config with { Auth = _config.Auth with { Enforced = true } };
        else
            _config = _config with { Listen = new() { Port = null }, Tls = new() { Port = 2281 } };

        Assert.Empty(Mntr("secret"));
        Assert.Equal("read_per_namespace=1 write_per_namespace=2", Mntr("cnt__hidden__"));
        Assert.Equal("_hidden_=1", Mntr("_quota_exceeded_error_per_namespace"));
    }

    [Fact]
    public void The_slot_of_the_namespace_fits_the_row_of_a_znode() => Assert.Equal(84, Unsafe.SizeOf<ZnodeRow>());

    // The values above 0 whose keys have this part, with the rest of their keys.
    private string Mntr(string part)
    {
        var about = _driver.Peer.Introspection;
        var source = new TurnSource(about, new ServerStatus(about, _counters), _counters, _config);
        var values =
            from reading in MonitorReport.Flatten(MetricTable.ReadOnTurn(source))
            where reading.Number > 0 && reading.Metric.Name.Contains(part, StringComparison.Ordinal)
            select $"{reading.Metric.Name.Replace(part, "", StringComparison.Ordinal)}={reading.Number}";
        return string.Join(' ', values);
    }
}
