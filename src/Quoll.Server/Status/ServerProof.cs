using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Quoll.Core.Sessions;

namespace Quoll.Server.Status;

/// <summary>The result of checking the proof in a question.</summary>
internal enum Proof
{
    /// <summary>The question has none, or has come without TLS.</summary>
    Absent,
    Invalid,

    /// <summary>The sender has the session secret, so it is a server of the ensemble.</summary>
    Valid,
}

/// <summary>
/// Lets a server prove that a question on another server's client port is its own. A certificate cannot show that,
/// because servers and applications may share one, or have the same name.
/// </summary>
internal static class ServerProof
{
    private const string Marker = "&proof=";

    // It must not have eight bytes: clients learn the HMAC of their session's id, which is their password.
    private static ReadOnlySpan<byte> Label => "quoll: questions between servers"u8;

    /// <summary>Appends the proof for one server. Without a secret it is empty, and that server says why.</summary>
    public static string Sign(string question, long asked, SessionSecret? secret, DateTimeOffset now) =>
        question + Marker + (secret is null ? "" : Of(question, asked, secret, MinuteOf(now)));

    /// <summary>Checks a line that has arrived by TLS. The clocks may differ by a minute.</summary>
    public static Proof Check(string line, long own, SessionSecret? secret, DateTimeOffset now)
    {
        var end = line.LastIndexOf(Marker, StringComparison.Ordinal);
        if (end < 0)
            return Proof.Absent;
        var shown = Encoding.UTF8.GetBytes(line[(end + Marker.Length)..]);
        var matches = secret is not null && Enumerable.Range(-1, 3)
            .Select(offset => Encoding.UTF8.GetBytes(Of(line[..end], own, secret, MinuteOf(now) + offset)))
            .Any(expected => CryptographicOperations.FixedTimeEquals(expected, shown));
        return matches ? Proof.Valid : Proof.Invalid;
    }

    private static long MinuteOf(DateTimeOffset time) => time.ToUnixTimeSeconds() / 60;

    private static string Of(string question, long asked, SessionSecret secret, long minute)
    {
        var signed = string.Create(CultureInfo.InvariantCulture, $"{asked} {minute} {question}");
        var key = HMACSHA256.HashData(secret.Bytes, Label);
        return Convert.ToHexStringLower(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(signed)));
    }
}
