using System.Buffers.Binary;
using System.Security.Cryptography;
using Quoll.Protocol.Sasl;

namespace Quoll.Core.Access;

/// <summary>
/// The users that can log in by DIGEST-MD5. Only hashes of their passwords are kept.
/// </summary>
internal sealed class SaslUsers
{
    private readonly Dictionary<string, Secrets> _secrets = new(StringComparer.Ordinal);
    private readonly byte[] _key;
    private readonly Secrets _ofUnknown;

    /// <param name="service">The service to which the users log in.</param>
    /// <param name="passwords">The passwords by user.</param>
    /// <param name="key">Random bytes that nobody else knows, and that were never used before. Nonces are derived from them.</param>
    public SaslUsers(SaslService service, IReadOnlyDictionary<string, string> passwords, byte[] key)
    {
        _key = key;
        Service = service;
        var realm = service.Realm;
        foreach (var (user, password) in passwords)
        {
            _secrets.Add(user, new Secrets(
                DigestMd5.SecretOf(user, realm, password), DigestMd5.SecretOf(user, realm, password, prefersLatin1: false)));
        }

        _ofUnknown = new Secrets(Derive(-1, 0)[..16], Derive(-2, 0)[..16]);
    }

    public SaslService Service { get; }

    /// <summary>Begins a login. Its nonce cannot be predicted, and differs for each connection.</summary>
    public SaslExchange Begin(long connection, long time) => new(this, Convert.ToBase64String(Derive(connection, time)[..30]));

    /// <summary>Finds a user's secrets. Unknown users get others, so that a login takes the same time for them.</summary>
    public bool TryFind(string user, out Secrets secrets)
    {
        var isKnown = _secrets.TryGetValue(user, out var found);
        secrets = isKnown ? found : _ofUnknown;
        return isKnown;
    }

    /// <summary>The hash of a user's password; null for an unknown user.</summary>
    public byte[]? SecretOf(string user) => _secrets.GetValueOrDefault(user).Utf8;

    /// <summary>True if this is the user's password.</summary>
    public bool HasPassword(string user, string password) =>
        TryFind(user, out var secrets)
        & CryptographicOperations.FixedTimeEquals(secrets.Latin1, DigestMd5.SecretOf(user, Service.Realm, password));

    private byte[] Derive(long number, long time)
    {
        Span<byte> input = stackalloc byte[16];
        BinaryPrimitives.WriteInt64BigEndian(input, number);
        BinaryPrimitives.WriteInt64BigEndian(input[8..], time);
        return HMACSHA256.HashData(_key, input);
    }

    /// <summary>The hashes of a password in both forms that clients use.</summary>
    public readonly record struct Secrets(byte[] Latin1, byte[] Utf8);
}
