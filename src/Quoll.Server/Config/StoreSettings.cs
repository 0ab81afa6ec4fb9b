namespace Quoll.Server.Config;

/// <summary>The files of the private key and of the trusted certificates, for one purpose.</summary>
/// <param name="Prefix">Begins the names of the keys in messages: <c>ssl.</c> or <c>ssl.quorum.</c></param>
internal sealed record StoreSettings(string Prefix)
{
    /// <summary>A file, or a directory with <c>tls.crt</c> and <c>tls.key</c>. Without it there is no certificate.</summary>
    public string? KeyPath { get; init; }

    /// <summary>A file, or a directory with <c>ca.crt</c>. Without it nothing is trusted.</summary>
    public string? TrustPath { get; init; }

    /// <summary>JKS, PEM or PKCS12. Only its spelling is checked: the first bytes of a file show its format.</summary>
    public string? KeyType { get; init; }

    /// <inheritdoc cref="KeyType"/>
    public string? TrustType { get; init; }

    public string KeyPassword { get; init; } = "";

    public string TrustPassword { get; init; } = "";

    /// <summary>A file with the password. It has precedence over <see cref="KeyPassword"/>.</summary>
    public string? KeyPasswordPath { get; init; }

    /// <summary>A file with the password. It has precedence over <see cref="TrustPassword"/>.</summary>
    public string? TrustPasswordPath { get; init; }

    /// <summary>Names and addresses by which others connect to this server. They help to choose and to check its certificate.</summary>
    public IReadOnlyList<string> HostNames { get; init; } = [];

    /// <summary>This server cannot join its ensemble unless the others accept its certificate as that of a client.</summary>
    public bool IsShownToServers { get; init; }

    /// <summary>The server asks those who connect for a certificate, and names the CAs that it trusts.</summary>
    public bool NamesAuthorities { get; init; }

    /// <summary>True if <c>fips-mode=true</c> is configured, which excludes JKS files.</summary>
    public bool FipsMode { get; init; }

    public bool IsBetweenServers => Prefix == "ssl.quorum.";

    // Not the text that the compiler writes for a record, which contains the passwords.
    public override string ToString() => $"{Prefix}keyStore.location={KeyPath} {Prefix}trustStore.location={TrustPath}";
}
