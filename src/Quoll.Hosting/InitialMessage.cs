using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Text;

namespace Quoll.Hosting;

/// <summary>The first message on a connection to an election port: the sender's number, and its addresses for elections.</summary>
/// <param name="Server">The sender's number.</param>
/// <param name="Addresses">The sender's own election addresses, separated by bars; empty for servers before 3.5.</param>
internal readonly record struct InitialMessage(long Server, string Addresses)
{
    /// <summary>Everything before the addresses.</summary>
    public const int HeaderLength = 20;

    /// <summary>The version that every server since 3.5 accepts.</summary>
    private const long Version = -65536;
    private const int MaxAddressesLength = 2048;
    private const int OldLength = 8;

    /// <summary>
    /// More addresses than any server has. The sender is not verified, and must not make this server connect to many machines.
    /// </summary>
    private const int MaxAddresses = 8;

    /// <summary>The number that observers without a number send. This server distinguishes them by their connections.</summary>
    public const long Anonymous = long.MaxValue;

    public byte[] ToBytes()
    {
        var address = Encoding.UTF8.GetBytes(Addresses);
        var bytes = new byte[HeaderLength + address.Length];
        BinaryPrimitives.WriteInt64BigEndian(bytes, Version);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(8), Server);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(16), address.Length);
        address.CopyTo(bytes, HeaderLength);
        return bytes;
    }

    /// <summary>The addresses at which this server can connect to the sender.</summary>
    /// <param name="from">
    /// The address from which the sender connected. It replaces addresses that only the sender's machine can reach.
    /// </param>
    public List<(string Host, int Port)> CallBackAt(IPAddress? from)
    {
        var found = new List<(string Host, int Port)>();
        foreach (var text in Addresses.Split('|').Take(MaxAddresses))
        {
            var colon = text.LastIndexOf(':');
            if (colon <= 0 || !ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port))
                continue;
            var host = text[..colon].Trim('[', ']');
            var isUnknown = from is not null && IPAddress.TryParse(host, out var address)
                && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)
                    || (IPAddress.IsLoopback(address) && !IPAddress.IsLoopback(from)));
            found.Add((isUnknown ? $"{from}" : host, port));
        }

        return found;
    }

    /// <summary>Reads the message from the beginning of a connection.</summary>
    /// <param name="bytes">The bytes received so far.</param>
    /// <param name="message">The message.</param>
    /// <param name="length">The message's length; 0 if it is incomplete.</param>
    /// <returns>False if the bytes are not an initial message.</returns>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out InitialMessage message, out int length)
    {
        (message, length) = (default, 0);
        if (bytes.Length < OldLength)
            return true;
        var first = BinaryPrimitives.ReadInt64BigEndian(bytes);

        // Servers before 3.5 send only their number.
        if (first >= 0)
        {
            (message, length) = (new InitialMessage(first, ""), OldLength);
            return true;
        }

        if (first is not (Version or Version + 1))
            return false;
        if (bytes.Length < HeaderLength)
            return true;
        var addressLength = BinaryPrimitives.ReadInt32BigEndian(bytes[16..]);
        if (addressLength is <= 0 or > MaxAddressesLength)
            return false;
        if (bytes.Length < HeaderLength + addressLength)
            return true;
        var addresses = Encoding.UTF8.GetString(bytes.Slice(HeaderLength, addressLength));
        (message, length) = (new InitialMessage(BinaryPrimitives.ReadInt64BigEndian(bytes[8..]), addresses), HeaderLength + addressLength);
        return true;
    }
}
