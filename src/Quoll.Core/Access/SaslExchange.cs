using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using Quoll.Protocol.Sasl;

namespace Quoll.Core.Access;

/// <summary>
/// The server's side of one login by DIGEST-MD5: a challenge, and the check of the response. Connections share
/// nothing of it.
/// </summary>
internal sealed class SaslExchange(SaslUsers users, string nonce)
{
    /// <summary>The longest response that Java's server accepts.</summary>
    private const int MaxResponseSize = 4096;

    private bool _isOver;

    /// <summary>The users at the begin of the login.</summary>
    public SaslUsers Users => users;

    /// <summary>The user that the client claims to be; null before it has named one.</summary>
    public string? ClaimedUser { get; private set; }

    /// <summary>The token that the server sends first.</summary>
    public byte[] Challenge => Encoding.Latin1.GetBytes(
        $"realm={SaslDirectives.Quote(users.Service.Realm)},nonce={SaslDirectives.Quote(nonce)},charset=utf-8,algorithm=md5-sess");

    /// <summary>
    /// Checks the client's response. Returns the user who has proved to know the password, and the server's last token; null if the login
    /// failed. The client's <c>authzid</c> does not change the user. There is no second attempt.
    /// </summary>
    public (string User, byte[] Token)? Finish(ReadOnlySpan<byte> response)
    {
        var isFirst = !_isOver;
        _isOver = true;
        if (!isFirst || response.Length > MaxResponseSize || SaslDirectives.Parse(response) is not { } directives)
            return null;
        if (!directives.TryGetValue("username", out var name))
            return null;
        var user = ClaimedUser = TextOf(name);
        if (!Fits(directives) || !directives.TryGetValue("cnonce", out var clientNonce)
            || !directives.TryGetValue("response", out var proof))
            return null;
        var exchange = new DigestMd5(nonce, clientNonce, directives["digest-uri"], directives.GetValueOrDefault("authzid"));
        var isKnown = users.TryFind(user, out var secrets);

        // Always try both, so that the time does not reveal whether the user exists.
        var isLatin1 = IsSame(exchange.ClientProof(secrets.Latin1), proof);
        var isUtf8 = IsSame(exchange.ClientProof(secrets.Utf8), proof);
        if (!isKnown || !(isLatin1 | isUtf8))
            return null;
        return (user, Encoding.Latin1.GetBytes("rspauth=" + exchange.ServerProof(isLatin1 ? secrets.Latin1 : secrets.Utf8)));
    }

    // As Apache's server: the client may leave out the protection, but not the realm.
    private bool Fits(Dictionary<string, string> directives) =>
        directives.GetValueOrDefault("nonce") == nonce
        && directives.GetValueOrDefault("realm") == users.Service.Realm
        && directives.GetValueOrDefault("digest-uri") == users.Service.Uri
        && directives.GetValueOrDefault("nc") == DigestMd5.NonceCount
        && directives.GetValueOrDefault("qop", DigestMd5.Protection) == DigestMd5.Protection;

    private static bool IsSame(string expected, string actual) =>
        CryptographicOperations.FixedTimeEquals(Encoding.Latin1.GetBytes(expected), Encoding.Latin1.GetBytes(actual));

    // Clients send names in UTF-8, those without the directive "charset" perhaps in Latin-1.
    private static string TextOf(string value)
    {
        var bytes = Encoding.Latin1.GetBytes(value);
        return Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : value;
    }
}
