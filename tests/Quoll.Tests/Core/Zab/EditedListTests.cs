using Quoll.Core;
using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Storage;
using Quoll.Tests.Storage;

namespace Quoll.Tests.Core.Zab;

/// <summary>An operator changes the members by editing the configuration files of seven machines.</summary>
public sealed class EditedListTests : IDisposable
{
    private static readonly long[] Machines = [1, 2, 3, 4, 5, 6, 7];
    private readonly SteppedEnsemble _ensemble = new(SteppedServer.Config(7)) { MayDiverge = true };

    [Theory]
    [InlineData("1 2 3", "1 2 3 4 5", "4 5 3 1 2")]
    [InlineData("1", "1 2 3", "2 3 1")]
    [InlineData("1 2 3", "1 2 3 4 5 6 7", "4 5 6 7 1 2 3")]
    [InlineData("1 2 3 4 5", "1 2 3", "1 2 3")]
    [InlineData("1 2 3 4 5 6", "1 2 3", "1 2 3")]
    [InlineData("1 2 3 (4) (5) (6)", "(1) (2) (3) 4 5 6", "4 5 6 1 2 3")]
    public void A_rolling_edit_has_one_leader_at_a_time_and_loses_nothing(string before, string after, string restarts)
    {
        Begin(ConfigOf(before));
        List<string> written = ["/paid"];
        var list = ConfigOf(after);

        foreach (var server in restarts.Split(' ').Select(long.Parse))
        {
            _ensemble.Restart(server, list);
            _ensemble.Run(3_000);
            Assert.Single(Leaders());
            written.Add($"/through-{server}");
            _ensemble.Write(server, written[^1]);
        }

        Array.ForEach([.. Machines.Except(list.Members.Keys)], _ensemble.Stop);
        _ensemble.Run();
        Assert.Equal(written.Order(StringComparer.Ordinal), _ensemble.AssertSame());
    }

    [Fact]
    public void The_only_voter_leaves_when_the_new_servers_have_its_writes()
    {
        var three = ConfigOf("1 2 3");
        Begin(ConfigOf("1"));
        RestartAll(three, 2, 3);
        var (own, other) = (_ensemble.Client(1), _ensemble.Client(2));
        _ensemble.Mute(1, 2);
        _ensemble.Mute(1, 3);
        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(own, Ask.Create("/last")));

        _ensemble[1].Do(peer => peer.BeginStop());
        _ensemble.Run(100);
        Assert.False(_ensemble[1].Peer.HasLeft);
        other.Send(Ask.Create("/late"));
        _ensemble.Heal();
        _ensemble.Run(100);
        Assert.True(_ensemble[1].Peer.HasLeft);

        _ensemble.Stop(1);
        _ensemble.Run();
        RestartAll(three, 1);
        Assert.Equal(["/last", "/paid"], _ensemble.AssertSame());
    }

    [Fact]
    public void The_survivors_of_a_forced_shrink_outrank_servers_that_held_more_elections()
    {
        var five = ConfigOf("1 2 3 4 5");
        Begin(five);
        _ensemble.Crash(1, 2);
        for (var times = 0; times < 3; times++)
            RestartAll(five, 3, 4, 5);
        _ensemble.Crash(3, 4, 5);
        RestartAll(ConfigOf("1 2"), 1, 2);
        _ensemble.Write(1, "/survived");

        RestartAll(five, 1, 2, 3, 4, 5);

        Assert.Equal(["/paid", "/survived"], _ensemble.AssertSame());
        Assert.DoesNotContain(_ensemble[1].Notices, notice => notice.Text?.Contains("lacks", StringComparison.Ordinal) == true);
    }

    [Fact]
    public void Empty_servers_wait_for_a_leader_whose_answer_is_late()
    {
        Begin(ConfigOf("1"));
        _ensemble.CutOff(1);
        _ensemble.Restart(2, ConfigOf("1 2 3"));
        _ensemble.Restart(3, ConfigOf("1 2 3"));

        _ensemble.Run(400);
        _ensemble.Heal();
        _ensemble.Run(2_000);

        Assert.Equal([1], Leaders());
        Assert.Equal(["/paid"], _ensemble.AssertSame());
    }

    [Fact]
    public void A_server_that_does_not_know_its_last_voters_asks_for_a_leader_before_it_leads()
    {
        Begin(ConfigOf("1 (2)"));
        _ensemble.Stop(2);
        _ensemble[2].Disk.Delete(LogFiles.PathOf(MemberNotes.History));

        _ensemble.Restart(2, ConfigOf("(1) 2"));
        _ensemble.Run(2_000);

        Assert.Equal([1], Leaders());
    }

    [Fact]
    public void A_server_that_runs_alone_by_mistake_does_not_keep_the_others_from_electing()
    {
        Begin(ConfigOf("1 2 3"));
        _ensemble.Restart(1, ConfigOf("1"));
        _ensemble.Write(3, "/later");

        _ensemble.Restart(3, ConfigOf("1 2 3"));
        _ensemble.Run();

        Assert.Equal(2, _ensemble.Serving(2, 3).Count());
        Assert.Equal(["/later", "/paid"], _ensemble[2].ZnodesOnDisk());
        Assert.Contains(_ensemble[1].Notices, notice => notice.Kind == NoticeKind.RunsAlone);
    }

    public void Dispose() => _ensemble.Dispose();

    private static EnsembleConfig ConfigOf(string servers) => ServerLines.ConfigOf(servers.Split(' '));

    private long[] Leaders() =>
        [.. Machines.Where(id => _ensemble[id] is { IsUp: true, Peer: { Serves: true, LeadsInEpoch: not null } })];

    private void Begin(EnsembleConfig list)
    {
        _ensemble.Crash(Machines);
        RestartAll(list, [.. list.Members.Keys]);
        _ensemble.Write(1, "/paid");
    }

    private void RestartAll(EnsembleConfig list, params long[] servers)
    {
        foreach (var server in servers)
            _ensemble.Restart(server, list);
        _ensemble.Run(3_000);
    }
}
