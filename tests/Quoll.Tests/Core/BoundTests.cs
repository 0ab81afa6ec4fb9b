using Quoll.Core.Quorum;
using Quoll.Core.Sessions;
using Quoll.Core.Tree;
using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Tests.Core;

/// <summary>The limits of small tables and parsers, which ordinary loads do not reach.</summary>
public sealed class BoundTests
{
    [Fact]
    public void Only_the_newest_ended_sessions_are_remembered()
    {
        var ended = new EndedSessions();
        for (var id = 0; id <= 10_000; id++)
        {
            ended.Add(id);
            ended.Add(id);
        }

        Assert.Equal((false, true), (ended.Contains(0), ended.Contains(1)));
    }

    [Fact]
    public void A_forgotten_change_of_an_ACL_may_concern_any_path()
    {
        var changes = new AclChanges();
        changes.Add(new Zxid(1), new byte[100_000]);
        Assert.False(changes.MayHaveChanged(default, _ => false));

        changes.Add(new Zxid(2), new byte[100_000]);
        Assert.True(changes.MayHaveChanged(default, _ => false));
        Assert.False(changes.MayHaveChanged(new Zxid(1), _ => false));
    }

    [Theory]
    [InlineData("# a comment\n", 1_000, "it has 1001 lines")]
    [InlineData("group.1=1:x", 1, "group.1=1:x: expected")]
    [InlineData("server.2=b:1:2;3;4;5", 1, "at most two semicolons")]
    public void An_invalid_ensemble_configuration_is_refused_with_the_reason(string line, int times, string reason)
    {
        var text = "server.1=a:1:2\n" + string.Concat(Enumerable.Repeat(line, times));

        Assert.Null(EnsembleConfig.Parse(text, out var error));
        Assert.Contains(reason, error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_table_of_epochs_must_be_ordered_and_end_with_its_history()
    {
        EpochRow first = new(Zxid.OfEpoch(1).Next, default), second = new(Zxid.OfEpoch(2).Next, default);

        Assert.NotNull(EpochTable.Of(0, second.Last, [first, second]));
        Assert.Null(EpochTable.Of(0, second.Last, [second, first]));
        Assert.Null(EpochTable.Of(0, first.Last, [first, second]));
    }
}
