using Quoll.Server.Host;
using Quoll.Tests.Core;

namespace Quoll.Tests.Server;

public sealed class HeapTrimmerTests
{
    private const long MB = 1024 * 1024;

    [Theory]
    [InlineData(700, 10, 0, true)]      // after a burst
    [InlineData(100, 50, 0, false)]     // little to gain
    [InlineData(700, 600, 0, false)]    // the tree needs it
    [InlineData(700, 10, 690, false)]   // the last collection left as much: something else needs it
    [InlineData(900, 10, 690, true)]
    public void Memory_is_collected_when_most_of_it_is_not_needed(long committed, long tree, long committedAfter, bool collects) =>
        Assert.Equal(collects, HeapTrimmer.IsWorthIt(committed * MB, tree * MB, committedAfter * MB));

    [Fact]
    public void A_single_request_prevents_a_collection_but_pings_do_not()
    {
        var (driver, trimmer) = (new PeerDriver(), new HeapTrimmer());
        var client = driver.Connect();
        Assert.False(trimmer.WasIdle(driver.Peer.Introspection));

        foreach (var request in new[] { Ask.Create("/a"), Ask.GetData("/a"), Ask.Sync("/") })
        {
            client.Do(request);
            Assert.False(trimmer.WasIdle(driver.Peer.Introspection));
            client.Do(Ask.Ping);
            Assert.True(trimmer.WasIdle(driver.Peer.Introspection));
        }
    }

    [Fact]
    public void A_transaction_without_a_local_request_prevents_a_collection()
    {
        var (driver, trimmer) = (new PeerDriver(), new HeapTrimmer());
        driver.Connect().Send(Ask.Create("/a"));
        trimmer.WasIdle(driver.Peer.Introspection);

        driver.SyncAll();

        Assert.False(trimmer.WasIdle(driver.Peer.Introspection));
    }
}
