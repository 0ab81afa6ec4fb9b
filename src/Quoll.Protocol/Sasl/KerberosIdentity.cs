namespace Quoll.Protocol.Sasl;

/// <summary>A user who logs in by Kerberos, or the service to which others log in, and where the keys are.</summary>
internal sealed record KerberosIdentity
{
    /// <summary>The name, such as <c>alice@REALM</c>; null for the owner of the ticket, or all names in the file of keys.</summary>
    public string? Principal { get; init; }

    /// <summary>The keytab. If it is null, a user has a ticket, and a service uses the system's file.</summary>
    public string? Keytab { get; init; }

    /// <summary>The cache with the user's ticket; null for that of the system (<c>KRB5CCNAME</c>).</summary>
    public string? Cache { get; init; }
}
