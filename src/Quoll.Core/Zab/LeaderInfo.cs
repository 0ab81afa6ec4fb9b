using Quoll.Protocol;
using Quoll.Protocol.Jute;

namespace Quoll.Core.Zab;

/// <summary>The fields that a Quoll master adds to LEADERINFO, between the protocol's version and its mark.</summary>
/// <param name="Table">The master's history.</param>
/// <param name="IsEstablished">A quorum has the history, and the master serves.</param>
/// <param name="TrustsItsTree">The master knows of no wrong digest of its own.</param>
internal sealed record LeaderInfo(EpochTable Table, bool IsEstablished, bool TrustsItsTree)
{
    private const int RowLength = 3 * sizeof(long);

    /// <summary>The master and its leader have ClickHouse's extensions.</summary>
    public bool HasExtensions { get; init; }

    /// <summary>
    /// The number by which the learner's <see cref="LeaseLink"/> names this connection; 0 if the master grants no
    /// leases.
    /// </summary>
    public long LeaseOffer { get; init; }

    /// <summary>The master sends its leader's <c>inheritAcls</c> to a learner that asks.</summary>
    public bool OffersInheritance { get; init; }

    /// <summary>Null if the master sends no table, as Apache's servers do not.</summary>
    public static LeaderInfo? Read(ReadOnlySpan<byte> data)
    {
        if (!data.EndsWith(Ensemble.QuollMark))
            return null;
        var reader = new JuteReader(data[..^Ensemble.QuollMark.Length]);
        reader.ReadInt();
        var (isEstablished, trustsItsTree) = (reader.ReadBool(), reader.ReadBool());
        var (firstEpoch, last, count) = (reader.ReadInt(), new Zxid(reader.ReadLong()), reader.ReadInt());
        if (reader.Malformed || count < 0 || count > reader.Rest.Length / RowLength)
            return null;
        var rows = new EpochRow[count];
        for (var i = 0; i < count; i++)
            rows[i] = new EpochRow(new Zxid(reader.ReadLong()), new Fingerprint(reader.ReadLong(), reader.ReadLong()));
        var (hasExtensions, offer) = (reader.ReadBool(), reader.ReadLong());
        var offersInheritance = !reader.AtEnd && reader.ReadBool();
        return !reader.Malformed && EpochTable.Of(firstEpoch, last, rows) is { } table
            ? new(table, isEstablished, trustsItsTree)
            {
                HasExtensions = hasExtensions,
                LeaseOffer = offer,
                OffersInheritance = offersInheritance,
            }
            : null;
    }

    /// <summary>The whole data of LEADERINFO.</summary>
    public ReadOnlySpan<byte> Write()
    {
        var bytes = new System.Buffers.ArrayBufferWriter<byte>();
        var writer = new JuteWriter(bytes);
        writer.WriteInt(Ensemble.ProtocolVersion);
        writer.WriteBool(IsEstablished);
        writer.WriteBool(TrustsItsTree);
        writer.WriteInt(Table.FirstEpoch);
        writer.WriteLong(Table.Last.Value);
        writer.WriteInt(Table.Rows.Count);
        foreach (var row in Table.Rows)
        {
            writer.WriteLong(row.Last.Value);
            writer.WriteLong(row.First.Time);
            writer.WriteLong(row.First.Session);
        }

        writer.WriteBool(HasExtensions);
        writer.WriteLong(LeaseOffer);
        writer.WriteBool(OffersInheritance);
        writer.WriteRaw(Ensemble.QuollMark);
        writer.Commit();
        return bytes.WrittenSpan;
    }
}
