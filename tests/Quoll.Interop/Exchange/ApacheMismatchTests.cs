using System.Buffers.Binary;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Exchange;

/// <summary>The tests excuse a digest mismatch only if the log of Apache's server shows one of its own bugs.</summary>
public sealed class ApacheMismatchTests
{
    private const string Peer = "[QuorumPeer[myid=1](plain=127.0.0.1:2181)(secure=disabled)] ";
    private const string Commit = "[CommitProcessor:1] ";
    private const string Mismatch =
        "ERROR DataTree - First digest mismatch on txn: 7,1,17,0,5\n, '/a,#31,2\n, expected digest is 2,99\n, actual";

    private static readonly Dictionary<string, string> Entries = new()
    {
        ["lost"] = Peer + "WARN Learner - Exception when following the leader\njava.io.EOFException",
        ["stop"] = Peer + "INFO CommitProcessor - Shutting down",
        ["look"] = Peer + "WARN QuorumPeer - PeerState set to LOOKING",
        ["exit"] = Commit + "INFO CommitProcessor - CommitProcessor exited loop!",
        ["serve"] = Peer + "INFO CommitProcessor - Configuring CommitProcessor with no worker threads.",
        ["own"] = "[main] INFO FileSnap - Reading snapshot /own",
        ["quolls"] = "[main] INFO FileSnap - Reading snapshot /quolls",
        ["same"] = End("11", "99"),
        ["other-zxid"] = End("10", "99"),
        ["other-digest"] = End("11", "98"),
        ["elected"] = Peer + "INFO Learner - FOLLOWING - LEADER ELECTION TOOK - 20 MS",
        ["from-apache"] = Peer + "INFO Learner - Getting a snapshot from leader 0x10",
        ["from-quoll"] = Peer + "INFO Learner - Getting a snapshot from leader 0x1",
        ["AGAIN"] = Commit + "WARN DataTree - Message:Digests are not matching. Value is Zxid. Value:18",
        ["COMMIT"] = Commit + Mismatch,
        ["PEER"] = Peer + Mismatch,
        ["MAIN"] = "[main] " + Mismatch,
    };

    [Theory]
    [InlineData("lost stop exit PEER look", MismatchCause.LostLeader)]
    [InlineData("lost stop look COMMIT exit", MismatchCause.LostLeader)]
    [InlineData("lost stop exit look own MAIN", MismatchCause.LostLeader)]
    [InlineData("own same MAIN", MismatchCause.SnapshotAhead)]
    [InlineData("serve COMMIT", MismatchCause.Unknown)]
    [InlineData("lost stop look PEER exit", MismatchCause.Unknown)]
    [InlineData("lost stop exit look COMMIT", MismatchCause.Unknown)]
    [InlineData("lost stop look serve COMMIT", MismatchCause.Unknown)]
    [InlineData("lost own PEER look", MismatchCause.Unknown)]
    [InlineData("own MAIN lost stop exit look", MismatchCause.Unknown)]
    [InlineData("quolls same MAIN", MismatchCause.Unknown)]
    [InlineData("own other-zxid MAIN", MismatchCause.Unknown)]
    [InlineData("own other-digest MAIN", MismatchCause.Unknown)]
    [InlineData("own same own MAIN", MismatchCause.Unknown)]
    [InlineData("own same COMMIT", MismatchCause.Unknown)]
    [InlineData("from-apache PEER serve", MismatchCause.FuzzySnapshotOfLeader)]
    [InlineData("from-apache PEER serve AGAIN", MismatchCause.FuzzySnapshotOfLeader, MismatchCause.Unknown)]
    [InlineData("from-apache serve COMMIT", MismatchCause.Unknown)]
    [InlineData("from-apache elected PEER", MismatchCause.Unknown)]
    [InlineData("from-quoll PEER serve", MismatchCause.Unknown)]
    public void The_entries_before_a_mismatch_show_its_cause(string entries, params MismatchCause[] causes)
    {
        const string Leader = "INFO LearnerHandler - Sending snapshot … send zxid of db as 0x10, 1 concurrent";
        var output = string.Join('\n', entries.Split(' ').Select(name => Entries[name]));

        Assert.Equal(causes, ApacheMismatches.In(output, new HashSet<string> { "/own" }, Leader));
    }

    [Fact]
    [Trait("server", nameof(ServerKind.Apache))]
    public async Task A_real_server_whose_snapshot_is_one_transaction_ahead_is_excused()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Apache);
        using (var session = await RawSession.OpenAsync(server.EndPoint))
        {
            foreach (var path in (string[])["/a", "/b", "/c"])
                Assert.Equal(ErrorCode.Ok, (await session.CreateAsync(path, "")).Error);
            server.Kill();
        }

        // The server writes a snapshot at each start.
        await server.StartAsync();
        server.Kill();
        MoveDigestBack(server.VersionDirectory);
        await using var quoll = await ServerProcess.StartOnCopyAsync(server, ServerKind.Quoll);
        await server.StartAsync();

        var (ofApache, ofQuoll) = (await ServerView.OfAsync(server), await ServerView.OfAsync(quoll));
        Assert.Equal([MismatchCause.SnapshotAhead], ApacheMismatches.In(server.Output, server.ApacheSnapshots));
        Assert.Equal((2, 1), (ofApache.DigestMismatches, ofQuoll.DigestMismatches));
        Assert.Equal(ofApache.Znodes, ofQuoll.Znodes);
        ofApache.AssertDigestsFit(ServerKind.Apache, server);
    }

    // Makes the snapshot of zxid 4 look as if the server had begun it at zxid 0, and finished it during zxid 4.
    private static void MoveDigestBack(string directory)
    {
        const int Zxid = 3;
        const int DigestLength = 12;
        const int SealLength = 13;

        // After the log's header, each record has a checksum, a length, a transaction with its digest, and one byte.
        var (log, end) = (File.ReadAllBytes(Path.Combine(directory, "log.1")), 16);
        for (var zxid = 1; zxid <= Zxid; zxid++)
            end += 8 + 4 + BinaryPrimitives.ReadInt32BigEndian(log.AsSpan(end + 8)) + 1;

        // A snapshot ends with a zxid, its digest and a seal, which begins with the Adler-32 of all bytes before it.
        var snapshot = File.ReadAllBytes(Path.Combine(directory, "snapshot.4"));
        var seal = snapshot.Length - SealLength;
        BinaryPrimitives.WriteInt64BigEndian(snapshot.AsSpan(seal - DigestLength - 8), Zxid);
        log.AsSpan(end - 1 - DigestLength, DigestLength).CopyTo(snapshot.AsSpan(seal - DigestLength));
        var (low, high) = (1L, 0L);
        foreach (var next in snapshot[..seal])
            (low, high) = ((low + next) % 65521, (high + low + next) % 65521);
        BinaryPrimitives.WriteInt64BigEndian(snapshot.AsSpan(seal), (high << 16) | low);
        File.WriteAllBytes(Path.Combine(directory, "snapshot.0"), snapshot);
        File.Delete(Path.Combine(directory, "snapshot.4"));
    }

    private static string End(string zxid, string digest) => "[main] INFO DataTree - The digest in the snapshot has "
        + $"digest version of 2, with zxid as 0x{zxid}, and digest value as {digest}";
}
