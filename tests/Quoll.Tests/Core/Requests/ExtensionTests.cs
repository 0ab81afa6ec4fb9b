using System.Text;
using Quoll.Core;
using Quoll.Core.Requests;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Requests;

/// <summary>ClickHouse's extensions on one server, which has /a with /a/b, /a/b/c and the ephemeral /a/e.</summary>
public sealed class ExtensionTests : IDisposable
{
    private const string Flags = "/keeper/feature_flags";
    private static readonly PeerOptions On =
        new() { ClickHouseExtensions = true, Audits = AuditScope.All, EnforceQuota = true };
    private PeerDriver _server = null!;
    private TestClient _client = null!;

    public ExtensionTests() => Start(On);

    public void Dispose()
    {
        Assert.DoesNotContain(_server.Notices, notice => notice.Kind == NoticeKind.DigestMismatch);
        Assert.All(_server.Log, entry => Assert.InRange(entry.Txn.Length, 0, _server.Options.MaxTxn));
        Assert.Equal(_server.Peer.Introspection.Digest, _server.Replay().Digest);
    }

    [Theory]
    [InlineData(false, 0b1000_0100)]
    [InlineData(true, 0b1000_1100)]
    public void The_flags_can_be_read_but_are_not_in_the_tree(bool hasTtl, byte second)
    {
        Start(On with { ExtendedTypesEnabled = hasTtl });

        Assert.Equal([0b1111_1001, second], _client.Do(Ask.GetData(Flags)).Read().Buffer());
        Assert.Equal(_client.Do(Ask.GetData(Flags)).Body, _client.Do(Ask.MultiRead(Ask.GetData(Flags))).Body[9..^9]);
        Assert.Equal(0, _client.StatOf(Flags).Czxid);
        Assert.Equal("2", _client.DataOf("/keeper/api_version"));
        Assert.Equal(["a", "zookeeper"], _client.ChildrenOf("/"));
        _client.Do(Ask.Create("/keeper"));
        Assert.Equal(ErrorCode.BadArguments, _client.ErrorOf(Ask.Create(Flags)));
    }

    [Fact]
    public void Without_the_key_the_server_knows_none_of_them()
    {
        Start(new PeerOptions());

        Assert.False(_client.Sees(Flags));
        Assert.Equal(ErrorCode.MarshallingError, _client.ErrorOf(Ask.MultiRead(Ask.Exists("/a"))));
        foreach (var ask in EachExtension())
        {
            var client = _server.Connect();
            Assert.Equal(ErrorCode.MarshallingError, client.ErrorOf(Ask.Multi(ask)));
            Assert.Equal(ErrorCode.Unimplemented, client.ErrorOf(ask));
            Assert.True(client.IsClosed);
        }
    }

    [Fact]
    public void A_truncated_request_is_malformed() => Assert.All(EachExtension(), ask =>
    {
        for (var length = 0; length < ask.Body.Length; length++)
            Assert.Equal(ErrorCode.MarshallingError, _client.ErrorOf(ask with { Body = ask.Body[..length] }));
    });

    [Theory]
    [InlineData(0, "b box e")]
    [InlineData(1, "b box")]
    [InlineData(2, "e")]
    public void A_filtered_list_has_one_kind_of_children_and_the_whole_stat(byte filter, string names)
    {
        _client.Do(Ask.CreateContainer("/a/box"));

        var reply = _client.Do(Ask.FilteredList("/a", filter, watch: true)).Read();

        Assert.Equal(names.Split(' '), reply.Strings().Order(StringComparer.Ordinal));
        Assert.Equal(_client.StatOf("/a"), reply.Stat());
        _client.Do(Ask.Delete("/a/box"));
        Assert.Equal([new Seen(EventType.NodeChildrenChanged, "/a")], _client.Events);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_multi_of_reads_has_the_answers_of_the_single_reads(bool hasReadFlags)
    {
        _client.Do(hasReadFlags ? Ask.GetData(Flags) : Ask.Exists(Flags));
        Deny("/a/b/c", Permissions.Read);
        Ask[] reads =
        [
            Ask.Exists("/a"), Ask.Exists("/no"), Ask.Exists("/a/b/c"), Ask.GetChildren2("/a"), Ask.GetData("/a"),
            Ask.FilteredList("/a", 2), Ask.FilteredList("/a", 3), Ask.FilteredList("/a/b", 1), Ask.GetChildren("/a"),
        ];
        var expected = new Bytes();
        foreach (var read in reads)
        {
            var reply = _client.Call(read);
            if (reply.Error == ErrorCode.Ok || hasReadFlags)
                expected.Int((int)read.Op).Bool(false).Int((int)reply.Error).Raw(reply.Body);
            else
                expected.Int(-1).Bool(false).Int((int)reply.Error).Int((int)reply.Error);
        }

        Assert.Equal(expected.Int(-1).Bool(true).Int(-1).ToArray(), _client.Do(Ask.MultiRead(reads)).Body);
    }

    [Theory]
    [InlineData("/no/parent", -1, ErrorCode.Ok)]
    [InlineData("/a", 1, ErrorCode.Ok)]
    [InlineData("/a", 0, ErrorCode.NodeExists)]
    [InlineData("/a", -1, ErrorCode.NodeExists)]
    [InlineData("a", -1, ErrorCode.BadArguments)]
    public void A_check_fails_if_the_znode_exists_with_the_version(string path, int version, ErrorCode error) =>
        Assert.Equal(error, _client.ErrorOf(Ask.CheckNotExists(path, version)));

    [Fact]
    public void A_second_create_returns_the_path_and_changes_nothing()
    {
        Assert.Equal("/n", _client.Do(Ask.CreateIfNotExists("/n", "one")).Read().String());
        var parent = _client.StatOf("/");

        Assert.Equal("/n", _client.Do(Ask.CreateIfNotExists("/n", "two")).Read().String());

        Assert.Equal(("one", parent), (_client.DataOf("/n"), _client.StatOf("/")));
        var sequential = Ask.CreateIfNotExists("/s", mode: CreateMode.PersistentSequential);
        Assert.Equal(ErrorCode.BadArguments, _client.ErrorOf(sequential));
    }

    [Theory]
    [InlineData("/a", 3, ErrorCode.NotEmpty)]
    [InlineData("/a/e", 0, ErrorCode.NotEmpty)]
    [InlineData("/no/parent", 0, ErrorCode.Ok)]
    [InlineData("/", -1, ErrorCode.BadArguments)]
    [InlineData("", -1, ErrorCode.BadArguments)]
    [InlineData("/a/", -1, ErrorCode.BadArguments)]
    [InlineData("/zookeeper", -1, ErrorCode.BadArguments)]
    public void These_removals_change_nothing(string path, int limit, ErrorCode error)
    {
        var digest = _server.Peer.Introspection.Digest;

        Assert.Equal(error, _client.ErrorOf(Ask.RemoveRecursive(path, limit)));

        Assert.Equal(digest, _server.Peer.Introspection.Digest);
    }

    [Fact]
    public void A_removal_sees_the_changes_under_way_and_deletes_children_first()
    {
        var other = _server.Connect();
        other.Do(Ask.AddWatch("/a", 1));
        _client.Send(Ask.Multi(Ask.Delete("/a/b/c"), Ask.Delete("/a/b"), Ask.Create("/a/b"), Ask.Create("/ab")));
        _client.Send(Ask.Multi(Ask.Create("/a/b/n"), Ask.Create("/a/b/n/m")));
        _client.Send(Ask.Close);

        var zxid = other.Do(Ask.RemoveRecursive("/a", 4)).Zxid;

        var deleted = other.Events.Where(seen => seen.Zxid == zxid).Select(seen => seen.Path);
        Assert.Equal(["/a/b/n/m", "/a/b/n", "/a/b", "/a"], deleted);
        Assert.Equal(["ab", "zookeeper"], other.ChildrenOf("/"));
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/a")]
    [InlineData("/a/b/c")]
    public void A_removal_needs_the_permission_on_the_parent_and_on_each_znode(string denied)
    {
        Deny(denied, Permissions.Delete);

        Assert.Equal(ErrorCode.NoAuth, _client.ErrorOf(Ask.RemoveRecursive("/a")));

        Assert.Equal(["b", "e"], _client.ChildrenOf("/a"));
    }

    [Fact]
    public void An_ancestor_that_exists_needs_only_to_be_readable()
    {
        Deny("/", Permissions.Create);

        _client.Do(Ask.Multi(Ask.CreateIfNotExists("/a"), Ask.CreateIfNotExists("/a/tables")));

        Assert.Contains("tables", _client.ChildrenOf("/a"));
        Deny("/a", Permissions.Read);
        Assert.Equal(ErrorCode.NoAuth, _client.ErrorOf(Ask.CreateIfNotExists("/a")));
    }

    [Fact]
    public void The_other_requests_need_their_permissions_too()
    {
        Deny("/a/b", Permissions.Read | Permissions.Create);

        Assert.Equal(ErrorCode.NoAuth, _client.ErrorOf(Ask.CheckNotExists("/a/b", 7)));
        Assert.Equal(ErrorCode.NoAuth, _client.ErrorOf(Ask.CreateIfNotExists("/a/b/n")));
        Assert.Equal(ErrorCode.NoAuth, _client.ErrorOf(Ask.FilteredList("/a", 2)));
        Assert.Equal(ErrorCode.Ok, _client.ErrorOf(Ask.FilteredList("/a", 0)));
    }

    [Fact]
    public void A_multi_has_a_result_for_each_operation_and_an_audit_record_for_each_change()
    {
        _server.Audited.Clear();

        var results = Results(
            Ask.CreateIfNotExists("/a"), Ask.RemoveRecursive("/a/b"), Ask.Delete("/a/e"), Ask.RemoveRecursive("/no"),
            Ask.CheckNotExists("/a/b"), Ask.CreateIfNotExists("/n", mode: CreateMode.Ephemeral), Ask.Create2("/m"));

        Assert.Equal(["502 /a", "503", "2", "503", "501", "502 /n", "15 /m"], results);
        _client.Call(Ask.RemoveRecursive("/a", 0));
        Assert.Equal(
            [
                "Delete /a/b/c  Ok", "Delete /a/b  Ok", "Delete /a/e  Ok", "Create /n Ephemeral Ok",
                "Create /m Persistent Ok", "Delete /a  NotEmpty",
            ],
            _server.Audited.Select(
                line => $"{line.Op} {Encoding.UTF8.GetString(line.Path!)} {line.Mode} {line.Error}"));
    }

    [Fact]
    public void A_multi_that_fails_after_a_removal_names_the_right_operation()
    {
        var results = Results(Ask.RemoveRecursive("/a"), Ask.CreateIfNotExists("/a/b"), Ask.CheckNotExists("/x"));

        Assert.Equal(["Ok", "NoNode", "RuntimeInconsistency"], results);
        _client.Do(Ask.Delete("/a/b/c"));
    }

    [Fact]
    public void Removals_that_do_not_fit_into_a_transaction_are_refused()
    {
        Start(On with { MaxTxn = 10_000 });
        _client.Do(Ask.Create("/a/b/" + new string('x', 3_000)));
        _client.Do(Ask.Create("/a/" + new string('x', 3_000)));

        Assert.Equal(ErrorCode.NotEmpty, _client.ErrorOf(Ask.RemoveRecursive("/a")));
        Assert.Equal(["Ok", "NotEmpty"], Results(Ask.RemoveRecursive("/a/b"), Ask.RemoveRecursive("/a")));
        _client.Do(Ask.RemoveRecursive("/a/b"));
        _client.Do(Ask.RemoveRecursive("/a"));
    }

    [Fact]
    public void A_multi_cannot_search_the_same_znodes_without_end()
    {
        _client.Do(Ask.Multi([.. Enumerable.Range(0, 100).Select(i => Ask.Create($"/a/{i}".PadRight(5_000, 'x')))]));
        Ask[] round = [Ask.RemoveRecursive("/a"), Ask.Create("/a"), Ask.Create("/a/n")];

        Assert.Contains("NotEmpty", Results([.. Enumerable.Repeat(round, 100).SelectMany(parts => parts)]));
        Assert.Equal("503", Results([.. round, .. round])[3]);
    }

    [Fact]
    public void A_quota_refuses_only_a_real_create_and_counts_a_removal()
    {
        _client.Do(Ask.Create("/zookeeper/quota/a"));
        _client.Do(Ask.Create("/zookeeper/quota/a/zookeeper_limits", "count=-1,bytes=-1=;countHardLimit=4"));
        _client.Do(Ask.Create("/zookeeper/quota/a/zookeeper_stats"));

        _client.Do(Ask.CreateIfNotExists("/a/b"));
        Assert.Equal(ErrorCode.QuotaExceeded, _client.ErrorOf(Ask.CreateIfNotExists("/a/n")));
        _client.Do(Ask.RemoveRecursive("/a/b"));
        Assert.Equal("count=2,bytes=0", _client.DataOf("/zookeeper/quota/a/zookeeper_stats"));
    }

    [Fact]
    public void A_full_tree_refuses_only_growth()
    {
        Start(On with { Memory = new MemoryLimits { TreeSize = 100_000 } });
        var large = new string('x', 200_000);

        _client.Do(Ask.CreateIfNotExists("/a", large));
        Assert.Equal(ErrorCode.SystemError, _client.ErrorOf(Ask.CreateIfNotExists("/n", large)));
        Assert.Equal(["Ok", "SystemError"], Results(Ask.RemoveRecursive("/a"), Ask.CreateIfNotExists("/a", large)));
        _client.Do(Ask.Delete("/a/b/c"));
    }

    [Theory]
    [InlineData(10, "use_compression")]
    [InlineData(11, "use_xid_64")]
    public void A_handshake_for_another_variant_of_the_protocol_is_logged(int version, string setting)
    {
        var request = new Bytes().Int(version).Raw(new byte[version - 10]).Long(0).Int(10_000).Long(0);

        _server.Open().SendFrame(request.Buffer(new byte[16]).Bool(true).ToArray()[..45]);
        _server.SyncAll();

        var notice = Assert.Single(_server.Notices, notice => notice.Kind == NoticeKind.HandshakeUnsupported);
        Assert.Equal($"127.0.0.1 has {setting}", notice.Text);
    }

    private static Ask[] EachExtension() =>
        [Ask.FilteredList("/a", 1), Ask.CheckNotExists("/n"), Ask.CreateIfNotExists("/n"), Ask.RemoveRecursive("/a")];

    private void Start(PeerOptions options)
    {
        _server = new PeerDriver(options);
        _client = _server.Connect();
        _client.Do(Ask.Multi(Ask.Create("/a"), Ask.Create("/a/b"), Ask.Create("/a/b/c")));
        _client.Do(Ask.Create("/a/e", mode: CreateMode.Ephemeral));
    }

    private void Deny(string path, Permissions denied) =>
        _client.Do(Ask.SetAcl(path, -1, new AclLine(31 & ~(int)denied, "world", "anyone")));

    private List<string> Results(params Ask[] parts)
    {
        var reply = _client.Do(Ask.Multi(parts)).Read();
        var results = new List<string>();
        while ((reply.Int(), reply.Bool(), reply.Int()) is (var type, false, _))
        {
            results.Add(type switch
            {
                -1 => $"{(ErrorCode)reply.Int()}",
                1 or 15 or 502 => $"{type} {reply.String()}",
                _ => $"{type}",
            });
            if (type == 15)
                reply.Stat();
        }

        Assert.Equal(0, reply.Left);
        return results;
    }
}
