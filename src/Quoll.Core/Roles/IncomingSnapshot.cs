using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;

namespace Quoll.Core.Roles;

/// <summary>A snapshot that a leader sends: the body of a snapshot, followed by a signature.</summary>
internal sealed class IncomingSnapshot
{
    private readonly SnapshotLoader _loader;
    private readonly SnapshotParser _parser;

    public IncomingSnapshot(RecoveredState state, Zxid zxid)
    {
        State = state;

        // An Apache leader's tree changes while it is sent, so that digests can't be compared before the learner is in sync.
        state.Database.DigestsComparableFrom = new Zxid(long.MaxValue);
        _loader = new SnapshotLoader(state.Database, zxid);
        _parser = new SnapshotParser(_loader);
    }

    public RecoveredState State { get; }

    public bool Complete { get; private set; }

    /// <summary>Parses the bytes as far as possible; returns how many were consumed.</summary>
    /// <exception cref="InvalidSnapshotException">The bytes are not a valid tree.</exception>
    public int Take(ReadOnlySpan<byte> bytes)
    {
        var taken = _parser.Take(bytes);
        if (!_parser.Complete)
            return taken;
        var reader = new JuteReader(bytes[taken..]);
        var signature = reader.ReadBytes();
        if (reader.Malformed)
            return taken;
        if (!signature.Span.SequenceEqual(LearnerPackets.TreeSignature))
            throw new InvalidSnapshotException("the signature at the end of the snapshot is wrong");
        State.OnLoaded(_loader);
        Complete = true;
        return bytes.Length - reader.Rest.Length;
    }
}
