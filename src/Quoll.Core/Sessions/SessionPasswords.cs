using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Quoll.Core.Sessions;

/// <summary>Makes and checks the passwords of sessions, with the servers' secret if they have one.</summary>
internal sealed class SessionPasswords(SessionSecret? secret)
{
    /// <summary>True if only the servers can compute the passwords.</summary>
    public bool AreSecret => secret is { Use: SecretUse.Require };

    public void Write(long sessionId, Span<byte> password)
    {
        if (secret is { Use: not SecretUse.Accept })
            WriteWithSecret(sessionId, password, secret.Bytes);
        else
            SessionPassword.Write(sessionId, password);
    }

    public bool Matches(long sessionId, ReadOnlySpan<byte> password)
    {
        if (sessionId == 0)
            return false;
        Span<byte> expected = stackalloc byte[SessionPassword.Length];
        SessionPassword.Write(sessionId, expected);
        if (!AreSecret && CryptographicOperations.FixedTimeEquals(expected, password))
            return true;
        if (secret is null)
            return false;
        WriteWithSecret(sessionId, expected, secret.Bytes);
        return CryptographicOperations.FixedTimeEquals(expected, password);
    }

    private static void WriteWithSecret(long sessionId, Span<byte> password, byte[] secret)
    {
        Span<byte> id = stackalloc byte[sizeof(long)];
        Span<byte> hash = stackalloc byte[HMACSHA256.HashSizeInBytes];
        BinaryPrimitives.WriteInt64BigEndian(id, sessionId);
        HMACSHA256.HashData(secret, id, hash);
        hash[..SessionPassword.Length].CopyTo(password);
    }
}
