using Quoll.Protocol.Sasl;

namespace Quoll.Server.Config;

/// <summary>The servers' logins to each other by SASL.</summary>
internal sealed record PeerLoginSettings
{
    public bool IsOn { get; init; }

    /// <summary>This server logs in to those to which it connects.</summary>
    public bool LogsIn { get; init; }

    /// <summary>This server refuses others that do not log in.</summary>
    public bool IsDemanded { get; init; }

    /// <summary>The section of the JAAS file with the users that may log in.</summary>
    public string UsersSection { get; init; } = "";

    /// <summary>The section with this server's own user.</summary>
    public string OwnSection { get; init; } = "";

    /// <summary>The passwords by user.</summary>
    public IReadOnlyDictionary<string, string> Users { get; init; } = new Dictionary<string, string>();

    /// <summary>The service to which the others log in by Kerberos; null if they use passwords.</summary>
    public KerberosIdentity? Service { get; init; }

    /// <summary>This server's own name in Kerberos; null if it has a password.</summary>
    public KerberosIdentity? Self { get; init; }

    /// <summary>The name of the others' service; <c>_HOST</c> stands for the host in their line <c>server.N</c>.</summary>
    public string ServicePrincipal { get; init; } = "";

    /// <summary>
    /// The hosts in the ensemble configuration are aliases: Kerberos knows them by the names of their addresses.
    /// </summary>
    public bool UsesCanonicalNames { get; init; }

    public string OwnUser { get; init; } = "";

    public string OwnPassword { get; init; } = "";

    /// <summary>Without the passwords.</summary>
    public override string ToString() => nameof(PeerLoginSettings);
}
