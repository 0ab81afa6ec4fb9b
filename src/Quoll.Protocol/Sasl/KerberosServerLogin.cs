namespace Quoll.Protocol.Sasl;

/// <summary>
/// The server's side of one login by SASL with the mechanism GSSAPI (RFC 4752). After Kerberos has proved who the client is, the server
/// offers to protect later messages, and the client declines.
/// </summary>
#pragma warning disable CA1001 // A connection can end during a step on another thread, so the handle frees itself.
internal sealed class KerberosServerLogin
#pragma warning restore CA1001
{
    private const byte WithoutProtection = 1;
    private readonly KerberosContext _context = new();
    private string? _user;
    private bool _hasOffered;
    private bool _isOver;

    /// <summary>True if a token can be the first of this mechanism.</summary>
    public static bool IsFirst(ReadOnlySpan<byte> token) => token is [0x60, ..];

    /// <summary>
    /// Takes a token of the client. Returns the next one for the client, or none and the client's principal once it has logged in.
    /// </summary>
    /// <exception cref="KerberosException">The login has failed.</exception>
    public (byte[]? Token, string? User) Take(KerberosCredential keys, ReadOnlySpan<byte> token)
    {
        if (_isOver)
            throw new KerberosException("the client has sent a token after the end of its login");
        _isOver = true;
        try
        {
            var (answer, user) = Continue(keys, token);
            _isOver = user is not null;
            return (answer, user);
        }
        finally
        {
            // Free the context at once: the connection may stay open for long.
            if (_isOver)
                _context.Dispose();
        }
    }

    private (byte[]? Token, string? User) Continue(KerberosCredential keys, ReadOnlySpan<byte> token)
    {
        if (_hasOffered)
        {
            // After the four bytes, the client names the identity that it wants to use. The server ignores that: the ticket has the
            // client's identity.
            return _context.Unwrap(token) is [WithoutProtection, _, _, _, ..]
                ? (null, _user)
                : throw new KerberosException(
                    "the client requests a SASL security layer, which is not supported; use TLS");
        }

        if (!_context.IsEstablished)
        {
            var (answer, user) = _context.Accept(keys, token);
            _user = user;
            if (answer.Length > 0 || !_context.IsEstablished)
                return (answer, null);
        }
        else if (token.Length > 0)
        {
            throw new KerberosException("the client has sent an unexpected token");
        }

        _hasOffered = true;
        return (_context.Wrap([WithoutProtection, 1, 0, 0]), null);
    }
}
