using Quoll.Core.Tree;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Tree;

public sealed class RecentChangesTests
{
    private const long Newcomer = 7;

    [Theory]
    [InlineData(0x100000004, true, 0, null)]
    [InlineData(0x100000005, false, 0, null)]
    [InlineData(0x100000005, true, 0, 2)]
    [InlineData(0x100000006, false, 0, 2)]
    [InlineData(0x100000007, true, 0, null)]
    [InlineData(0x200000001, true, 0, null)]
    [InlineData(0x300000000, true, 0, 1)]
    [InlineData(0x300000002, true, 0, null)]
    [InlineData(0x100000005, true, Newcomer, null)]
    [InlineData(0x100000006, true, Newcomer, 1)]
    public void Events_follow_only_a_transaction_of_this_history_within_the_session(
        long from, bool isWhole, long session, int? expected)
    {
        var (recent, changes, count) = (new RecentChanges(100_000), new ZnodeChanges(), 0);
        changes.Add(EventType.NodeDataChanged, "/a"u8, new AclList([]));
        recent.ContinueAt(new Zxid(0x100000005));
        recent.Add(new Zxid(0x100000006), changes);
        recent.AddSession(Newcomer);
        recent.Add(new Zxid(0x300000001), changes);

        var isKnown = recent.TryRead(new Zxid(from), isWhole, session, (_, _, _, _) => ++count > 0);

        Assert.Equal(expected, isKnown ? count : null);
    }
}
