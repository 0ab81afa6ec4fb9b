using System.Buffers.Binary;

namespace Quoll.Core.Zab;

/// <summary>Renews a learner's lease: it counts from the time at which the learner sent an answer, less an offset.</summary>
/// <param name="Answer">The number of the learner's answer, from 1; 0 renews nothing.</param>
/// <param name="OffsetMs">By how much the master's own lease began before it received that answer.</param>
internal readonly record struct Grant(long Answer, int OffsetMs);

/// <summary>The data that Quoll's servers add to UPTODATE, to PING and to its answer. Apache's servers get no grant.</summary>
internal static class PingData
{
    private const int WithGrant = sizeof(int) + sizeof(long) + sizeof(int);

    private const int WithEpoch = 2 * sizeof(int);

    /// <summary>The bytes of one session in an answer: its id and its timeout.</summary>
    private const int SessionLength = sizeof(long) + sizeof(int);

    /// <summary>A duration in milliseconds; null for 0.</summary>
    public static byte[]? Of(int milliseconds)
    {
        if (milliseconds == 0)
            return null;
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, milliseconds);
        return bytes;
    }

    /// <summary>
    /// UPTODATE: the length of a lease and, if the leader logs moves, the epoch since which leaders have.
    /// </summary>
    public static byte[]? Of(Term term)
    {
        if (term is not { Lease: { } lease, MovesLoggedSince: { } since })
            return Of(term.Lease?.Duration ?? 0);
        var bytes = new byte[WithEpoch];
        BinaryPrimitives.WriteInt32BigEndian(bytes, lease.Duration);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(sizeof(int)), (int)since);
        return bytes;
    }

    /// <summary>Reads <see cref="Term.MovesLoggedSince"/> from UPTODATE.</summary>
    public static long? MovesLoggedSinceIn(ReadOnlySpan<byte> data) =>
        data.Length == WithEpoch && DurationIn(data) > 0
            ? BinaryPrimitives.ReadInt32BigEndian(data[sizeof(int)..])
            : null;

    /// <summary>A ping: the time within which the next one follows, and a grant.</summary>
    public static byte[] Of(int interval, Grant grant)
    {
        var bytes = new byte[WithGrant];
        BinaryPrimitives.WriteInt32BigEndian(bytes, interval);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(sizeof(int)), grant.Answer);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(sizeof(int) + sizeof(long)), grant.OffsetMs);
        return bytes;
    }

    /// <summary>The duration at the start of UPTODATE or of a ping; 0 if there is none.</summary>
    public static int DurationIn(ReadOnlySpan<byte> data) =>
        data.Length is sizeof(int) or WithEpoch or WithGrant
            ? Math.Max(BinaryPrimitives.ReadInt32BigEndian(data), 0)
            : 0;

    public static Grant GrantIn(ReadOnlySpan<byte> data)
    {
        if (data.Length != WithGrant)
            return default;
        var offset = BinaryPrimitives.ReadInt32BigEndian(data[(sizeof(int) + sizeof(long))..]);
        return new Grant(BinaryPrimitives.ReadInt64BigEndian(data[sizeof(int)..]), Math.Max(offset, 0));
    }

    /// <summary>The answer of a learner with a lease: its <see cref="Lease.UnreportedTime"/>, then the sessions.</summary>
    public static byte[] AnswerOf(long unreported, ReadOnlySpan<byte> sessions)
    {
        var bytes = new byte[sizeof(int) + sessions.Length];
        BinaryPrimitives.WriteInt32BigEndian(bytes, (int)Math.Min(unreported, int.MaxValue));
        sessions.CopyTo(bytes.AsSpan(sizeof(int)));
        return bytes;
    }

    /// <summary>Takes the unreported time from an answer, and leaves the sessions. Null for a learner without a lease.</summary>
    public static int? TakeUnreported(ref ReadOnlySpan<byte> answer)
    {
        if (answer.Length % SessionLength != sizeof(int))
            return null;
        var unreported = BinaryPrimitives.ReadInt32BigEndian(answer);
        answer = answer[sizeof(int)..];
        return unreported;
    }
}
