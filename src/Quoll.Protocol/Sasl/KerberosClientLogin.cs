using System.Text;

namespace Quoll.Protocol.Sasl;

/// <summary>The client's side of one login by SASL with the mechanism GSSAPI (RFC 4752).</summary>
/// <param name="user">The client's user.</param>
/// <param name="service">The principal of the server, such as <c>zookeeper/host</c>, with or without a realm.</param>
/// <param name="authorizationId">The identity that the client asks for; empty for its own.</param>
#pragma warning disable CA1001 // A connection can end during a step on another thread, so the handles free themselves.
internal sealed class KerberosClientLogin(KerberosIdentity user, string service, string authorizationId = "")
#pragma warning restore CA1001
{
    private const byte WithoutProtection = 1;
    private readonly KerberosContext _context = new();
    private KerberosCredential? _credential;

    /// <summary>The service is <c>service@host</c>, and the library completes the host's name as <c>krb5.conf</c> says.</summary>
    public bool CompletesHost { get; init; }

    /// <summary>The client has sent its last token: the server only has to agree.</summary>
    public bool HasResponded { get; private set; }

    /// <summary>Returns the next token for the server. The server's first token is empty, because the client begins.</summary>
    /// <exception cref="KerberosException">The login has failed.</exception>
    public byte[] Take(ReadOnlySpan<byte> token)
    {
        if (!_context.IsEstablished)
        {
            if (!token.IsEmpty && !KerberosServerLogin.IsFirst(token))
                throw new KerberosException("the server does not offer Kerberos authentication");
            _credential ??= KerberosCredential.OfUser(user);
            return _context.Initiate(_credential, () => KerberosLibrary.Import(service, CompletesHost), token);
        }

        if (HasResponded || _context.Unwrap(token) is not [var offered, _, _, _] || (offered & WithoutProtection) == 0)
            throw new KerberosException("the server requires a SASL security layer, which is not supported");
        HasResponded = true;
        return _context.Wrap([WithoutProtection, 0, 0, 0, .. Encoding.UTF8.GetBytes(authorizationId)]);
    }
}
