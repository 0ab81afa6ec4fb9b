using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Requests;
using Quoll.Protocol.Jute;
using Quoll.Server.Clients;
using Quoll.Server.Config;

namespace Quoll.Admin.Http;

/// <summary>
/// Finds out who sends an HTTP request, and lets in only those whom the ports for clients would. Each answer that has a
/// znode's name or data passes <see cref="Admit"/>, except a snapshot for an owner of the root.
/// The rules for logins are those of <see cref="AccessControl"/>.
/// </summary>
internal sealed class Gate(Func<ServerConfig> configuration, PeerOptions options, RefusalLog refusals)
{
    private readonly AccessControl _access = new(options);

    public SignIns SignIns { get; } = new();

    /// <summary>
    /// The scheme and the secret in <c>Authorization</c>. Empty for another scheme, such as a proxy's <c>Basic</c>.
    /// </summary>
    public static string[] LoginOf(HttpRequest request)
    {
        var words = request.Headers.Authorization.ToString().Split(' ', 2);
        return words[0] is "digest" or "sasl" or "token" or "x509" or "ip" ? words : [];
    }

    /// <summary>The sender, by its address, its certificate and the header <c>Authorization</c>.</summary>
    /// <exception cref="ApiException">The header is malformed, proves nothing, or has crossed the network in plain text.</exception>
    public Caller Identify(HttpRequest request)
    {
        var caller = OfConnection(request.HttpContext);
        switch (LoginOf(request))
        {
            case [] or ["ip"] or ["ip", _]:
                return caller;
            case ["x509"] or ["x509", _]:
                return caller.HasCertificate ? caller : throw Failed(caller, "x509", null,
                    "No valid client certificate was presented.");
            case [var scheme, var secret]:
                CheckPrivate(caller);
                CheckTls(caller);
                return WithSecret(caller, scheme, secret);
            default:
                throw ApiException.BadRequest("Expected the header Authorization: digest user:password.");
        }
    }

    /// <summary>
    /// The identities of a password at a sign-in: that of the JAAS file's user if it is right, and that of the scheme <c>digest</c>.
    /// ZooKeeper takes any password there: a wrong one makes another user, whom no ACL knows.
    /// </summary>
    /// <exception cref="ApiException">A client with this password would get no answer.</exception>
    public async Task<ProvedIdentity[]> IdentitiesOfAsync(
        Caller caller, string user, string password, Func<ProvedIdentity[], Task<bool>> isKnown)
    {
        CheckTls(caller);
        var bySasl = WithSaslUser(user, password, []) ?? [];
        var byDigest = Authenticate("digest", $"{user}:{password}", []) ?? [];

        // The entry "auth" of an ACL would store the digest, which outlives a change of the JAAS file.
        if (bySasl.Length > 0 && Admits(bySasl) && !await isKnown(byDigest))
            return bySasl;
        ProvedIdentity[] both = [.. bySasl.Union(byDigest)];
        return Admits(both)
            ? both
            : throw Failed(caller, string.Join(" or ", options.EnforcedAuthSchemes), user, "The user or the password is wrong.");

        bool Admits(ProvedIdentity[] identities) => _access.Admits([.. identities, .. caller.Identities]);
    }

    /// <exception cref="ApiException">A client with these identities, at this address, would get no answer.</exception>
    public void Admit(Caller caller)
    {
        // The superuser may use a management network, where it can download a snapshot anyway.
        if (caller is { IsOwnMachine: false, IsSuperUser: false } && !HasClientPortFor(caller))
        {
            // A wrong password of the superuser shows only here.
            if (caller.Viewer is null && caller.Identities.Any(identity => identity.Scheme == "digest"))
            {
                OnFailed(caller, "digest", caller.User, "these are not the superuser's credentials. "
                    + "Other users must connect to the server's clientPortAddress");
            }

            throw ApiException.NoAuth(
                "Access to znodes is allowed only at the server's clientPortAddress, "
                + $"but you connected to {ClientListener.AddressOf(caller.To)}. "
                + "Connect to clientPortAddress, use an SSH tunnel, or log in as the superuser.");
        }

        CheckCredentials(caller);
    }

    /// <exception cref="ApiException">The caller lacks the login or the TLS that clients need.</exception>
    public void CheckCredentials(Caller caller)
    {
        CheckTls(caller);
        if (_access.Admits(caller.Identities))
            return;
        var schemes = string.Join(" or ", options.EnforcedAuthSchemes);

        // The user of another server's console has tried no login here.
        if (caller is { HasUser: true, Viewer: null })
            OnFailed(caller, schemes, caller.User, $"the credentials are not valid for {schemes}");
        throw ApiException.NoAuth(
            $"Authentication required: sign in with valid {schemes} credentials.");
    }

    /// <exception cref="ApiException">The request comes from another machine in plain text.</exception>
    public static void CheckPrivate(Caller caller)
    {
        if (!caller.IsPrivate)
        {
            throw new ApiException(
                StatusCodes.Status403Forbidden, "no-tls",
                "To sign in or make changes from another machine, you need HTTPS (admin.forceHttps). "
                + "Use HTTPS or an SSH tunnel: "
                + $"ssh -L 8080:localhost:{caller.To.Port} {ClientListener.AddressOf(caller.To)}");
        }
    }

    /// <summary>Writes a failed login to the server's log and to the audit log.</summary>
    public void OnFailed(Caller caller, string scheme, string? user, string why) =>
        refusals.Take([AuditTrail.FailedLogin(
            0, caller.Address, caller.Identities, new LoginFault(scheme, user, $"{why.TrimEnd('.')} (HTTP request)"))]);

    /// <summary>Writes an operator's permitted command to the audit log.</summary>
    public void OnInvoked(Caller caller, string command) =>
        refusals.Take([AuditTrail.Invoked(command, 0, caller.Address, caller.Identities)]);

    private Caller OfConnection(HttpContext context)
    {
        var connection = context.Connection;
        var from = new IPEndPoint(connection.RemoteIpAddress ?? IPAddress.None, connection.RemotePort);
        ProvedIdentity[] anyone = [new("ip", ClientListener.AddressOf(from))];
        var tls = context.Features.Get<HttpsConnection>();
        return new Caller(from, tls?.Subject is { } subject ? _access.WithCertificate(subject, anyone) : anyone)
        {
            To = new IPEndPoint(connection.LocalIpAddress ?? IPAddress.None, connection.LocalPort),
            IsEncrypted = tls is not null,
        };
    }

    private Caller WithSecret(Caller caller, string scheme, string secret)
    {
        if (scheme == "token")
        {
            if (SignIns.Find(secret) is var earlier && _access.AreRevoked(earlier.Identities))
                SignIns.Remove(earlier);
            var signIn = SignIns.Find(secret);
            return caller with { Identities = [.. caller.Identities.Union(signIn.Identities)], SignIn = signIn };
        }

        if (scheme != "sasl")
        {
            var identities = Authenticate(scheme, secret, caller.Identities) ?? throw ApiException.BadRequest(
                "Invalid credentials: expected the header Authorization: digest user:password.");
            return caller with { Identities = identities };
        }

        if (secret.Split(':', 2) is not [var user, var password])
            throw ApiException.BadRequest("Expected the header Authorization: sasl user:password.");
        return WithSaslUser(user, password, caller.Identities) is { } proved
            ? caller with { Identities = proved }
            : throw Failed(caller, scheme, user, "The user or the password is wrong.");
    }

    private ProvedIdentity[]? WithSaslUser(string user, string password, ProvedIdentity[] known) =>
        options.Sasl.Users is { } users && users.HasPassword(user, password)
            ? _access.WithSaslUser(user, known, users)
            : null;

    private ApiException Failed(Caller caller, string scheme, string? user, string text)
    {
        OnFailed(caller, scheme, user, text);
        return new ApiException(StatusCodes.Status401Unauthorized, "no-login", text);
    }

    private ProvedIdentity[]? Authenticate(string scheme, string secret, ProvedIdentity[] known) =>
        _access.Authenticate(scheme, new JuteBytes(Encoding.UTF8.GetBytes(secret)), known);

    private void CheckTls(Caller caller)
    {
        if (DemandOfTls(caller) is { } demand)
            throw ApiException.NoAuthWithoutTls($"Access to znodes requires {demand}.");
    }

    // Null if the caller could use the port without TLS, or has what the secure one demands.
    private string? DemandOfTls(Caller caller)
    {
        var config = configuration();
        if (config.Tls.Port is null || Reaches(caller, config.Listen))
            return null;
        if (config.Tls.Clients.Demand != CertificateDemand.Need)
            return caller.IsPrivate ? null : "HTTPS (admin.forceHttps), because the client port requires TLS";
        if (caller.HasCertificate)
            return null;
        if (config.Admin.Http.Tls?.Demand == CertificateDemand.Optional)
            return "HTTPS with a trusted client certificate, because the client port requires one";

        // On loopback, a port that offers HTTPS asks for a certificate, and still answers probes that have none.
        var isLocal = config.Admin.Http.Address is { } address && IPAddress.IsLoopback(address);
        var key = isLocal && config.Listen.Port is null ? "admin.portUnification" : "admin.needClientAuth";
        return $"a client certificate ({key}), because the client port requires one";
    }

    private bool HasClientPortFor(Caller caller)
    {
        var config = configuration();
        return Reaches(caller, config.Listen) || (config.Tls.Port is not null && HasUsed(caller, config.Tls.Address));
    }

    private static bool Reaches(Caller caller, ListenSettings plain) => plain.Port is not null
        && (HasUsed(caller, plain.Address) || caller is { IsLoopback: true, IsOwnMachine: true });

    // A port without an address listens on all of them.
    private static bool HasUsed(Caller caller, IPAddress? address) =>
        address is null || address.MapToIPv6().Equals(caller.To.Address.MapToIPv6());
}
