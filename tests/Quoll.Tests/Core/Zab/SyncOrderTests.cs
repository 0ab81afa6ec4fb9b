using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Tests.Core.Zab;

/// <summary>
/// An Apache learner has one queue for the changes and syncs of all its clients, and compares only the first entry with its leader's
/// packets. If a later entry is committed too early, the learner waits for its commit without end, and so do all entries behind it.
/// </summary>
public sealed class SyncOrderTests
{
    private const long Session = 0x200000000000001;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_sync_is_answered_before_later_changes_of_its_learner_are_committed(bool observes)
    {
        using var server = Leader();
        var voter = new ScriptedLearner(server, 2).Join(Z.Of(1, 2), 1, 2);
        var asks = observes ? new ScriptedLearner(server, 4, observes: true).Join(Z.Of(1, 2), 1, 2) : voter;
        asks.Request(Session, 0, OpCode.CreateSession, new Bytes().Int(5000).ToArray());
        voter.Ack(Z.Of(2, 1));
        asks.Wire.TakeAll();

        asks.Request(Session, 1, OpCode.Create, Ask.Create("/before").Body);
        asks.Request(Session, 2, OpCode.Sync, Ask.Sync("/").Body);
        asks.Request(Session, 3, OpCode.Create, Ask.Create("/behind").Body);
        asks.Request(Session, 4, OpCode.Sync, Ask.Sync("/").Body);

        // No learner answers the ping that a sync waits for. Both changes are acknowledged at once.
        voter.Ack(Z.Of(2, 3));
        var committed = observes ? "Inform" : "Commit";
        Assert.Equal([$"{committed} {Z.Of(2, 2)}", $"Sync {Z.Of(0, 0)}", $"{committed} {Z.Of(2, 3)}"], Answers(asks));

        // The second sync follows all committed changes, so the answers to a ping must first confirm that this server still leads.
        foreach (var _ in Enumerable.Range(0, 4))
            voter.Say(PacketType.Ping, Z.Of(2, 3), []);
        Assert.Equal([$"Sync {Z.Of(0, 0)}"], Answers(asks));
    }

    [Fact]
    public void A_sync_of_one_learner_does_not_delay_another()
    {
        using var server = Leader();
        var asks = new ScriptedLearner(server, 2).Join(Z.Of(1, 2), 1, 2);
        var other = new ScriptedLearner(server, 1).Join(Z.Of(1, 2), 1, 2);
        asks.Request(Session, 1, OpCode.Sync, Ask.Sync("/").Body);
        other.Request(Session + 1, 0, OpCode.CreateSession, new Bytes().Int(5000).ToArray());
        asks.Wire.TakeAll();
        other.Wire.TakeAll();

        other.Ack(Z.Of(2, 1));

        Assert.Equal([$"Commit {Z.Of(2, 1)}"], Answers(other));
        Assert.Equal([$"Sync {Z.Of(0, 0)}", $"Commit {Z.Of(2, 1)}"], Answers(asks));
    }

    // The leader proposes the client's next change only after it has answered the sync.
    [Fact]
    public void A_change_behind_a_sync_of_the_leaders_own_client_is_proposed_after_the_answer()
    {
        using var server = Leader();
        var voter = new ScriptedLearner(server, 2).Join(Z.Of(1, 2), 1, 2);
        var client = server.Client();
        voter.Ack(Z.Of(2, 1)).Request(Session, 0, OpCode.CreateSession, new Bytes().Int(5000).ToArray()).Ack(Z.Of(2, 2));
        client.Send(Ask.Sync("/"));
        client.Send(Ask.Create("/behind"));
        voter.Request(Session, 1, OpCode.Create, Ask.Create("/others").Body).Ack(Z.Of(2, 3));
        Assert.Empty(client.Replies);

        foreach (var _ in Enumerable.Range(0, 3))
            voter.Say(PacketType.Ping, Z.Of(2, 3), []);
        voter.Ack(Z.Of(2, 4));

        Assert.Equal([(1, ErrorCode.Ok), (2, ErrorCode.Ok)], client.Replies.Select(reply => (reply.Xid, reply.Error)));
    }

    [Fact]
    public void A_change_behind_a_sync_has_only_the_identities_of_its_arrival()
    {
        using var server = Leader();
        var voter = new ScriptedLearner(server, 2).Join(Z.Of(1, 2), 1, 2);
        var client = server.Client();
        voter.Ack(Z.Of(2, 1));
        client.Send(Ask.AddAuth("digest", "ann:x"));
        client.Send(Ask.Sync("/"));
        client.Send(Ask.Create("/behind", "", CreateMode.Persistent, new AclLine(31, "auth", "")));
        client.Send(Ask.AddAuth("digest", "bob:x"));

        foreach (var _ in Enumerable.Range(0, 3))
            voter.Say(PacketType.Ping, Z.Of(2, 1), []);
        voter.Ack(Z.Of(2, 2));

        Assert.StartsWith("ann:", Assert.Single(client.Do(Ask.GetAcl("/behind")).Read().Acl()).Id, StringComparison.Ordinal);
    }

    private static string[] Answers(ScriptedLearner learner) => [
        .. learner.Wire.TakeAll().Where(said => !said.StartsWith("Ping", StringComparison.Ordinal)
            && !said.StartsWith("Proposal", StringComparison.Ordinal))];

    private static SteppedServer Leader() => ScriptedLearner.Elect(new SteppedServer(
        SteppedServer.Options(3, SteppedServer.Config(3, observers: 1)), new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk));
}
