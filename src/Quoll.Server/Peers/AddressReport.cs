using System.Buffers.Binary;
using System.Net;
using Quoll.Core.Election;

namespace Quoll.Server.Peers;

/// <summary>
/// The IP addresses that a Quoll server sends after a notification or a knock, where other programs ignore them.
/// </summary>
/// <param name="Sender">The sender's id.</param>
/// <param name="Own">Its end of the connection; <c>::</c> if it does not listen at that address.</param>
/// <param name="Others">The servers with which it is connected.</param>
internal sealed record AddressReport(long Sender, IPAddress Own, IReadOnlyList<(long Server, IPAddress Address)> Others)
{
    /// <summary>The length without other servers, as it follows a knock.</summary>
    public const int MinLength = sizeof(int) + RowLength;

    private const int RowLength = sizeof(long) + 16;

    private static ReadOnlySpan<byte> Mark => "QADR"u8;

    /// <summary>Returns null if the message is not a notification with a report.</summary>
    public static AddressReport? In(ReadOnlySpan<byte> notification) =>
        Notification.TryRead(notification, out _) ? Read(Notification.AfterConfig(notification)) : null;

    /// <summary>Returns null if the bytes are not a report.</summary>
    public static AddressReport? Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < MinLength || !bytes.StartsWith(Mark))
            return null;
        var rows = new List<(long Server, IPAddress Address)>();
        for (bytes = bytes[Mark.Length..]; bytes.Length >= RowLength; bytes = bytes[RowLength..])
            rows.Add((BinaryPrimitives.ReadInt64BigEndian(bytes), Unmapped(new(bytes[sizeof(long)..RowLength]))));
        return bytes.IsEmpty ? new AddressReport(rows[0].Server, rows[0].Address, rows[1..]) : null;
    }

    /// <summary>A socket for both families reports an IPv4 address as <c>::ffff:a.b.c.d</c>.</summary>
    public static IPAddress Unmapped(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    /// <summary>Leaves a notification with another suffix unchanged, because servers compare all of that.</summary>
    public byte[] AppendTo(byte[] notification) =>
        Notification.AfterConfig(notification).IsEmpty ? [.. notification, .. ToBytes()] : notification;

    public byte[] ToBytes()
    {
        var bytes = new byte[MinLength + (Others.Count * RowLength)];
        Mark.CopyTo(bytes);
        var row = bytes.AsSpan(Mark.Length);
        foreach (var (server, address) in Others.Prepend((Sender, Own)))
        {
            BinaryPrimitives.WriteInt64BigEndian(row, server);
            address.MapToIPv6().GetAddressBytes().CopyTo(row[sizeof(long)..]);
            row = row[RowLength..];
        }

        return bytes;
    }
}
