using Quoll.Core.Access;
using Quoll.Protocol.Sasl;

namespace Quoll.Server.Config;

/// <summary>A server's settings for SASL.</summary>
internal sealed record SaslSettings
{
    /// <summary>The JAAS file with the users; null if there is none.</summary>
    public string? LoginFile { get; init; }

    /// <summary>The <c>krb5.conf</c>; null for that of the system.</summary>
    public string? KerberosFile { get; init; }

    /// <summary>The section of the file that has the users.</summary>
    public string Section { get; init; } = "";

    /// <summary>The users' passwords, as the file has them; null if nobody can log in with one.</summary>
    public IReadOnlyDictionary<string, string>? Passwords { get; init; }

    /// <summary>The service to which clients log in by Kerberos; null if they cannot.</summary>
    public KerberosIdentity? Service { get; init; }

    /// <summary>Translates the names of Kerberos to identities.</summary>
    public PrincipalNames Names { get; init; } = new();

    /// <summary>Replaces the password of the user <c>super</c>.</summary>
    public string? SuperPassword { get; init; }

    /// <summary>Clients must log in by SASL.</summary>
    public bool IsRequired { get; init; }

    /// <summary>The settings that the core uses as they are.</summary>
    public SaslOptions Options { get; init; } = new();

    /// <summary>Without the passwords.</summary>
    public override string ToString() => nameof(SaslSettings);

    /// <param name="key">Random bytes that were never used before.</param>
    public SaslOptions ToOptions(byte[] key) => Options with
    {
        Users = Passwords is null ? null : new SaslUsers(SaslService.ForClients, Passwords, key),
        TakesTickets = Service is not null,
    };
}
