namespace Quoll.Interop.Ensembles.RandomFaults;

/// <summary>The check of sessions finds early ends, and nothing else.</summary>
[Trait("server", "Quoll")]
public sealed class SessionLedgerTests
{
    private const long Holder = 7;

    [Theory]
    [InlineData(5999, 0, 11, 1)]
    [InlineData(5999, 8, 11, 1)]
    [InlineData(6000, 8, 11, 0)]
    [InlineData(5999, Holder, 11, 0)]
    [InlineData(5999, 0, 9, 0)]
    public void A_lock_may_change_its_owner_only_after_the_timeout(int seenAt, long owner, long zxid, int broken)
    {
        var ledger = new SessionLedger(() => TimeSpan.FromMilliseconds(seenAt));
        ledger.OnReply(Holder, server: 1, TimeSpan.Zero, zxid: 10);
        ledger.OnOwner("/lock", Holder, zxid: 10);

        ledger.OnOwner("/lock", owner, zxid);

        Assert.Equal(broken, ledger.Broken().Count);
    }

    [Fact]
    public void A_reply_after_the_end_of_its_session_is_a_broken_promise()
    {
        var ledger = new SessionLedger(() => TimeSpan.FromSeconds(20));
        ledger.OnEnded(Holder);

        ledger.OnReply(Holder, server: 2, TimeSpan.FromSeconds(21), zxid: 10);

        Assert.Equal(2, Assert.Single(ledger.Broken()).Promise.Server);
    }
}
