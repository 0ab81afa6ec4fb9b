using System.Buffers.Binary;
using System.Text;
using Quoll.Core;
using Quoll.Core.Election;
using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using static Quoll.Tests.Core.Zab.ServerLines;

namespace Quoll.Tests.Core.Zab;

/// <summary>An ensemble's members change while it runs. Servers 1 to 3 are the first members; the others start without a vote.</summary>
public sealed class ReconfigTests : IDisposable
{
    private readonly SteppedEnsemble _ensemble = new(
        SteppedServer.Config(5),
        options => options with
        {
            Ensemble = SteppedServer.Config(3),
            ReconfigEnabled = true,
            SkipAcl = options.ServerId != 2,
            SuperDigest = null,
        });

    [Fact]
    public void A_server_joins_as_a_voter_and_counts_from_then_on()
    {
        var client = Begin();

        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(client, Ask.Reconfig(joining: Line(4) + "," + Line(5))));

        Assert.Equal("participants 1, 2, 3, 4, 5", ConfigOf(client));
        _ensemble.Crash(1, 2);
        _ensemble.Run(20_000);
        Assert.Single(_ensemble.Serving(3, 4, 5), server => server.Peer.State == ServerState.Leading);
        _ensemble.Crash(3);
        _ensemble.Run(20_000);
        Assert.Empty(_ensemble.Serving(4, 5));
    }

    [Fact]
    public void A_leader_that_is_removed_answers_and_hands_over_without_an_election()
    {
        var client = Begin();
        var elections = Elections();

        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(client, Ask.Reconfig(joining: Line(4), leaving: "3")));
        _ensemble.Run();

        var leader = Assert.Single(_ensemble.Serving(1, 2, 4), server => server.Peer.State == ServerState.Leading);
        Assert.Equal(elections, Elections());
        Assert.Equal(leader.Id, _ensemble[3].Peer.Follows);
        Assert.True(_ensemble[3].Peer.Serves);
        _ensemble.AssertSame();
    }

    [Fact]
    public void A_voter_becomes_an_observer_and_a_voter_again()
    {
        var client = Begin();

        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(client, Ask.Reconfig(joining: Line(4))));
        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(client, Ask.Reconfig(joining: Line(1, "observer"))));
        _ensemble.Run();
        Assert.Equal((ServerState.Observing, true), (_ensemble[1].Peer.State, _ensemble[1].Peer.Serves));

        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(client, Ask.Reconfig(joining: Line(1))));
        _ensemble.Run();
        Assert.Equal((ServerState.Following, true), (_ensemble[1].Peer.State, _ensemble[1].Peer.Serves));
        _ensemble.AssertSame();
    }

    [Fact]
    public void A_leader_with_another_address_hands_over()
    {
        var client = Begin();

        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(client, Ask.Reconfig(joining: "server.3=host3:4888:3888;2181")));
        _ensemble.Run();

        Assert.Equal((ServerState.Following, true), (_ensemble[3].Peer.State, _ensemble[3].Peer.Serves));
    }

    [Fact]
    public void Restarted_servers_know_the_new_list()
    {
        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(Begin(), Ask.Reconfig(joining: Line(4), leaving: "1")));
        _ensemble.Run();

        _ensemble.Crash(1, 2, 3, 4, 5);
        _ensemble.Start(1, 5);
        _ensemble.Run(20_000);
        Assert.Empty(_ensemble.Serving(1, 5));
        _ensemble.Start(2, 4);
        _ensemble.Run(20_000);

        Assert.Equal("participants 2, 3, 4", ConfigOf(_ensemble.Client(1)));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void A_change_that_its_leader_did_not_commit_is_finished_by_the_next_leader(bool afterARestart, bool ofAnObserver)
    {
        var client = Begin();
        if (ofAnObserver)
            Assert.Equal(ErrorCode.Ok, _ensemble.Ask(client, Ask.Reconfig(joining: Line(4, "observer"))));
        _ensemble.Run();
        _ensemble[3].DiskWaits = true;
        client.Send(Ask.Reconfig(joining: Line(4)));
        _ensemble.DeliverProposals(from: 3, to: [1, 2, 4]);
        _ensemble.Crash(3);
        if (afterARestart)
        {
            _ensemble.Crash(1, 2, 4);
            _ensemble.Start(1, 2, 4);
        }

        _ensemble.Run(20_000);

        Assert.Equal("participants 1, 2, 3, 4", ConfigOf(_ensemble.Client(1)));
    }

    // The list has the same voters as the one before it. Only the leader knows that it is committed.
    [Theory]
    [InlineData("server.1=host1:2888:3888:participant;0.0.0.0:2182")]
    [InlineData("server.1=host1:4888:3888:participant;0.0.0.0:2181")]
    [InlineData("server.1=host1:2888:3888:participant;0.0.0.0:2181")]
    public void An_acknowledged_change_of_an_address_survives_a_restart_of_the_followers(string line)
    {
        var client = Begin();
        _ensemble.Run();
        client.Send(Ask.Reconfig(joining: line));
        _ensemble.DeliverProposals(from: 3, to: [1, 2]);
        _ensemble.Mute(3, 1);
        _ensemble.Mute(3, 2);
        _ensemble.Run(100);
        var acknowledged = Encoding.UTF8.GetString(client.Replies[^1].Read().Buffer()!);
        Assert.Contains(line, acknowledged, StringComparison.Ordinal);

        _ensemble.Crash(1, 2, 3, 4, 5);
        _ensemble.Heal();
        _ensemble.Start(1, 2);
        _ensemble.Run(20_000);
        Assert.Equal(acknowledged, TextOf(_ensemble.Client(1)));
        _ensemble.Start(3);
        _ensemble.Run(20_000);

        _ensemble.AssertSame();
    }

    [Theory]
    [InlineData(null, "x", null, -1, ErrorCode.BadArguments)]
    [InlineData("server.4=host4:2888:3888", null, null, -1, ErrorCode.BadArguments)]
    [InlineData("server.4=host3:2888:3888;2181", null, null, -1, ErrorCode.BadArguments)]
    [InlineData(null, "1,2", null, -1, ErrorCode.BadArguments)]
    [InlineData(null, null, "server.4=host4:1:2:observer;2181", -1, ErrorCode.BadArguments)]
    [InlineData(null, null, "server.4=host4:1:2;2181,tickTime=3", -1, ErrorCode.BadArguments)]
    [InlineData(null, null, "server.1=a:1:2,server.2=b:1:2,group.1=1:2,weight.1=9223372036854775807", -1, ErrorCode.BadArguments)]
    [InlineData(null, "1", null, 7, ErrorCode.BadVersion)]
    [InlineData("server.7=host7:1:2;2181,server.8=host8:1:2;2181", "1,2", null, -1, ErrorCode.NewConfigNoQuorum)]
    public void A_wrong_request_is_refused_and_changes_nothing(
        string? joining, string? leaving, string? members, long version, ErrorCode error)
    {
        var client = Begin();

        Assert.Equal(error, _ensemble.Ask(client, Ask.Reconfig(joining, leaving, members, version)));

        Assert.Equal("participants 1, 2, 3", ConfigOf(client));
    }

    [Fact]
    public void A_client_without_the_permission_is_refused_and_costs_no_transaction()
    {
        Begin();
        var client = _ensemble.Client(2);
        _ensemble.Run();
        var before = _ensemble[3].Peer.LastProcessed;

        Assert.Equal(ErrorCode.NoAuth, _ensemble.Ask(client, Ask.Reconfig(joining: Line(4))));
        _ensemble.Run();

        Assert.Equal("participants 1, 2, 3", ConfigOf(client));
        Assert.Equal(before, _ensemble[3].Peer.LastProcessed);
    }

    /// <summary>Apache's followers forward such a request, and leave the decision to the leader.</summary>
    [Fact]
    public void A_forwarded_change_without_the_permission_is_refused_by_the_leader()
    {
        var options = SteppedServer.Options(3, SteppedServer.Config(3)) with { ReconfigEnabled = true };
        using var leader = ScriptedLearner.Elect(new SteppedServer(options, new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk));
        var learner = new ScriptedLearner(leader, 2).Join(Z.Of(1, 2), 1, 2);
        learner.Request(0x200000000000001, 0, OpCode.CreateSession, new Bytes().Int(5000).ToArray()).Ack(Z.Of(2, 1));
        learner.Wire.TakeAll();

        learner.Request(0x200000000000001, 1, OpCode.Reconfig, Ask.Reconfig(joining: Line(4, "observer")).Body);

        const int Header = 32;
        var txn = learner.Wire.Take(PacketType.Proposal, Z.Of(2, 2)).Data!;
        Assert.Equal((int)ErrorCode.NoAuth, BinaryPrimitives.ReadInt32BigEndian(txn.AsSpan(Header)));
    }

    [Fact]
    public void A_second_change_is_refused_until_the_first_one_is_committed()
    {
        var client = Begin();
        foreach (var id in (long[])[1, 2, 4])
            _ensemble[id].DiskWaits = true;
        client.Send(Ask.Reconfig(joining: Line(4)));
        client.Send(Ask.Reconfig(joining: Line(5)));
        _ensemble.Run(200);
        foreach (var id in (long[])[1, 2, 4])
            _ensemble[id].DiskWaits = false;
        _ensemble.Run();

        Assert.Equal([ErrorCode.Ok, ErrorCode.ReconfigInProgress], client.Replies.TakeLast(2).Select(reply => reply.Error));
        Assert.Equal("participants 1, 2, 3, 4", ConfigOf(client));
    }

    [Fact]
    public void An_ensemble_shrinks_to_one_server_and_grows_again_if_that_is_allowed()
    {
        using var ensemble = new SteppedEnsemble(
            SteppedServer.Config(3), options => options with { ReconfigEnabled = true, SkipAcl = true, StandaloneEnabled = false });
        ensemble.Elect(3);
        ensemble.Run();
        var client = ensemble.Client(3);

        Assert.Equal(ErrorCode.Ok, ensemble.Ask(client, Ask.Reconfig(leaving: "1,2")));
        ensemble.Crash(1, 2);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(client, Ask.Create("/alone")));
        ensemble.Start(1, 2);
        ensemble.Run();
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(client, Ask.Reconfig(joining: Line(1) + "," + Line(2))));
        ensemble.Run();

        Assert.Contains("/alone", ensemble.AssertSame());
    }

    [Fact]
    public void Too_many_servers_in_one_request_are_refused_at_once()
    {
        var lines = string.Join(',', Enumerable.Range(10, 20_000).Select(id => Line(id, "observer")));

        Assert.Equal(ErrorCode.BadArguments, _ensemble.Ask(Begin(), Ask.Reconfig(joining: lines)));
    }

    [Fact]
    public void Groups_and_weights_are_changed_only_as_a_whole()
    {
        var client = Begin();
        var lines = string.Join(',', new long[] { 1, 2, 3 }.Select(id => Line(id))) + ",group.1=1:2:3,weight.1=2";

        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(client, Ask.Reconfig(members: lines)));
        Assert.Equal(ErrorCode.BadArguments, _ensemble.Ask(client, Ask.Reconfig(joining: Line(4))));
    }

    // The best vote is for server 4, which server 2 does not know yet.
    [Fact]
    public void Voters_agree_on_a_leader_if_only_some_have_a_change_that_was_not_committed()
    {
        var client = Begin();
        _ensemble.Run();
        _ensemble[3].DiskWaits = true;
        client.Send(Ask.Reconfig(joining: Line(4)));
        _ensemble.DeliverProposals(from: 3, to: [1, 4]);
        _ensemble.Crash(3);

        _ensemble.Run(20_000);

        Assert.Equal("participants 1, 2, 3, 4", ConfigOf(_ensemble.Client(1)));
    }

    // Server 4 is needed for a quorum of the new list, which it does not know. Its round is newer than that of the restarted servers.
    [Fact]
    public void Restarted_voters_get_the_vote_of_a_new_member_that_does_not_know_of_the_change()
    {
        var client = Begin();
        _ensemble.Run();
        _ensemble[3].DiskWaits = true;
        client.Send(Ask.Reconfig(joining: Line(4)));
        _ensemble.DeliverProposals(from: 3, to: [1, 2]);
        _ensemble.Crash(1, 2, 3);
        _ensemble.Run(1_000);

        _ensemble.Start(1, 2);
        _ensemble.Run(20_000);

        Assert.Equal(3, _ensemble.Serving(1, 2, 4).Count());
        Assert.Equal("participants 1, 2, 3, 4", ConfigOf(_ensemble.Client(1)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_server_that_was_down_gets_the_new_list_from_servers_that_no_longer_vote(bool theyObserve)
    {
        var client = Begin();
        _ensemble.Crash(1);
        var observers = theyObserve ? $",{Line(2, "observer")},{Line(3, "observer")}" : "";
        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(client, Ask.Reconfig(members: $"{Line(1, "observer")},{Line(4)},{Line(5)}{observers}")));
        _ensemble.Run();

        _ensemble.Start(1);
        _ensemble.Run(20_000);

        Assert.Equal((ServerState.Observing, true), (_ensemble[1].Peer.State, _ensemble[1].Peer.Serves));
    }

    // The list of a file gets a version from the first leader, except at a server that does not know reconfig.
    [Fact]
    public void A_server_without_reconfig_can_lead_those_that_have_it()
    {
        using var ensemble = new SteppedEnsemble(
            SteppedServer.Config(3), options => options with { ReconfigEnabled = options.ServerId != 3 });
        ensemble.Part(3);
        ensemble.Run(20_000);
        Assert.Equal(ServerState.Leading, ensemble[2].Peer.State);
        ensemble.Join(3);
        ensemble.Run(20_000);
        ensemble.Crash(2);
        ensemble.Start(2);
        ensemble.Run(20_000);

        ensemble.AssertSame();
    }

    [Fact]
    public void Servers_without_reconfig_do_not_elect_a_leader_by_the_list_before_a_change()
    {
        using var ensemble = new SteppedEnsemble(
            SteppedServer.Config(5), options => options with { ReconfigEnabled = options.ServerId <= 3, SkipAcl = true });
        ensemble.Part(4);
        ensemble.Part(5);
        ensemble.Elect(3);
        ensemble.Run();
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(ensemble.Client(1), Ask.Reconfig(leaving: "4,5")));
        ensemble.Join(4);
        ensemble.Join(5);
        ensemble.Run(20_000);

        ensemble.Part(1);
        ensemble.Part(2);
        ensemble.Run(30_000);

        Assert.Empty(ensemble.Serving(3, 4, 5));
    }

    [Fact]
    public void The_only_voter_after_a_reconfig_keeps_its_sessions_although_its_file_names_others()
    {
        using var ensemble = new SteppedEnsemble(
            SteppedServer.Config(3), options => options with { ReconfigEnabled = true, SkipAcl = true, StandaloneEnabled = false });
        ensemble.Run();
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(ensemble.Client(3), Ask.Reconfig(leaving: "1,2")));
        ensemble.Crash(1, 2, 3);
        ensemble.Start(3);
        var session = ensemble.Client(3).SessionId;
        ensemble.Crash(3);
        ensemble.Start(3);

        Assert.True(ensemble[3].Peer.HasSession(session));
    }

    [Fact]
    public void A_watch_on_the_list_fires_once()
    {
        var client = Begin();
        client.Send(Ask.AddWatch("/zookeeper/config", mode: 0));
        _ensemble.Run();

        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(client, Ask.Reconfig(joining: Line(4))));
        _ensemble.Run();

        Assert.Equal([new Seen(EventType.NodeDataChanged, "/zookeeper/config")], client.Events);
    }

    public void Dispose() => _ensemble.Dispose();

    private TestClient Begin()
    {
        _ensemble.Elect(3);
        _ensemble.Run();
        return _ensemble.Client(3);
    }

    private int Elections() => _ensemble.Serving(1, 2, 3, 4)
        .Sum(server => server.Notices.Count(notice => notice.Kind == NoticeKind.Looking));

    private string ConfigOf(TestClient client) => EnsembleConfig.Parse(TextOf(client))!.Summary;

    private string TextOf(TestClient client)
    {
        Assert.Equal(ErrorCode.Ok, _ensemble.Ask(client, Ask.GetData("/zookeeper/config")));
        return Encoding.UTF8.GetString(client.Replies[^1].Read().Buffer()!);
    }
}
