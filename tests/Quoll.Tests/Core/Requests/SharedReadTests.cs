using Quoll.Core.Requests;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Requests;

/// <summary>Reads that are answered between two steps of the peer.</summary>
public sealed class SharedReadTests
{
    private readonly PeerDriver _driver = new();
    private readonly SharedReads _reads;

    public SharedReadTests() => _reads = _driver.Peer.AddReads();

    [Fact]
    public void A_watch_counts_from_the_next_step_on()
    {
        var (reader, writer) = (_driver.Connect(), _driver.Connect());
        writer.Do(Ask.Create("/a"));

        Assert.True(TryRead(reader, Ask.GetData("/a", watch: true)));
        _driver.Jump(0);
        writer.Do(Ask.SetData("/a", "new"));
        Assert.Equal([new Seen(EventType.NodeDataChanged, "/a")], reader.TakeEvents());
    }

    [Fact]
    public void A_read_waits_for_the_changes_of_its_own_session_only()
    {
        var (one, other) = (_driver.Connect(), _driver.Connect());
        one.Send(Ask.Create("/mine"));

        Assert.False(TryRead(one, Ask.Exists("/mine")));
        Assert.True(TryRead(other, Ask.Exists("/mine")));
        _driver.SyncAll();
        Assert.True(TryRead(one, Ask.Exists("/mine")));
    }

    [Fact]
    public void A_session_that_only_reads_stays_alive()
    {
        var reader = _driver.Connect(timeout: 6_000);
        for (var i = 0; i < 10; i++)
        {
            _driver.Pass(4_000);
            Assert.True(TryRead(reader, Ask.Ping));
            _driver.Jump(0);
        }

        Assert.False(reader.IsClosed);
        _driver.Pass(12_000);
        _driver.SyncAll();
        Assert.True(reader.IsClosed);
    }

    [Fact]
    public void Only_simple_reads_are_answered_and_nothing_changes_before_the_next_step()
    {
        var reader = _driver.Connect();
        Assert.True(TryRead(reader, Ask.GetData("/", watch: true)));
        Assert.False(TryRead(reader, Ask.Sync("/")));
        Assert.False(TryRead(reader, Ask.Create("/a")));
        Assert.Equal(0, _driver.Peer.Introspection.WatchCount);
        _driver.Jump(0);
        Assert.Equal(1, _driver.Peer.Introspection.WatchCount);
    }

    private bool TryRead(TestClient client, Ask ask)
    {
        var frame = new Bytes().Int(1).Int((int)ask.Op).Raw(ask.Body).ToArray();
        var isAnswered = _driver.Peer.TryRead(_reads, client.Connection, frame, default);
        Assert.Equal(isAnswered, _reads.Lane.Effects.Count == 1);
        _reads.Lane.Clear();
        return isAnswered;
    }
}
