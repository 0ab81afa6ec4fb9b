using Quoll.Core;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Requests;

/// <summary>A transaction that is longer than the largest frame could be written to the log, but not read again.</summary>
public sealed class TransactionSizeTests
{
    private const int MaxTxn = 10_000;
    private readonly PeerDriver _driver = new(new PeerOptions { MaxTxn = MaxTxn });
    private readonly TestClient _client;

    public TransactionSizeTests()
    {
        _client = _driver.Connect();
        for (var i = 0; i < 100; i++)
            _client.Do(Ask.AddAuth("digest", $"user{i}:secret"));
    }

    [Fact]
    public void An_acl_with_the_scheme_auth_is_refused_if_its_identities_make_it_too_large()
    {
        var list = Enumerable.Range(1, 31).Select(permissions => new AclLine(permissions, "auth", "")).ToArray();

        Assert.Equal(ErrorCode.MarshallingError, _client.ErrorOf(Ask.Create("/a", "", CreateMode.Persistent, list)));
        _client.Do(Ask.Create("/b"));
        Assert.Equal(ErrorCode.MarshallingError, _client.ErrorOf(Ask.SetAcl("/b", -1, list)));
        Assert.Equal(0, _client.StatOf("/b").Aversion);
        AssertLogIsReadable();
    }

    [Fact]
    public void A_multi_is_refused_if_its_acls_together_are_too_large()
    {
        var parts = Enumerable.Range(0, 20).Select(i => Ask.Create($"/a{i}", "", CreateMode.Persistent, new AclLine(31, "auth", "")));

        Assert.Equal(ErrorCode.MarshallingError, _client.ErrorOf(Ask.Multi([.. parts])));

        Assert.Equal(["zookeeper"], _client.ChildrenOf("/"));
        Assert.Equal(-1, _client.StatOf("/").Cversion);
        AssertLogIsReadable();
    }

    [Fact]
    public void A_multi_is_refused_if_data_after_its_acls_makes_it_too_large()
    {
        var create = Ask.Create("/a", "", CreateMode.Persistent, new AclLine(31, "auth", ""));
        var multi = Ask.Multi(create, Ask.SetData("/a", new string('x', 4_800)));

        Assert.Equal(ErrorCode.MarshallingError, _client.ErrorOf(multi));

        _client.Do(create);
        AssertLogIsReadable();
    }

    [Fact]
    public void The_number_of_identities_of_a_connection_is_limited()
    {
        var refused = false;
        for (var i = 100; i < 5_000 && !refused; i++)
            refused = _client.ErrorOf(Ask.AddAuth("digest", $"user{i}:secret")) == ErrorCode.AuthFailed;

        Assert.True(refused);
        Assert.True(_client.IsClosed);
    }

    private void AssertLogIsReadable()
    {
        Assert.All(_driver.Log, logged => Assert.InRange(logged.Txn.Length, 1, MaxTxn));
        Assert.Equal(0, _driver.Peer.Introspection.DigestMismatches);
        Assert.Equal(_driver.Peer.Introspection.Digest, _driver.Replay().Digest);
    }
}
