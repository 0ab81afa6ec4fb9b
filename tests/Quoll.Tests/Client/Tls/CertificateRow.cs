using System.Security.Cryptography.X509Certificates;

namespace Quoll.Tests.Client.Tls;

/// <summary>A row of <see cref="CertificateTable"/>.</summary>
/// <param name="Name">What is special about its files or its server.</param>
/// <param name="Client">The result of the .NET client: its subject at the server, or a part of its error.</param>
/// <param name="Make">Makes the files and the server's chain.</param>
internal sealed record CertificateRow(string Name, string Client, Func<CompanyCertificates, CertificateSetup> Make)
{
    /// <summary>The result of the shell where it is meant to differ, with the reason.</summary>
    public (string Result, string Why)? Shell { get; init; }

    /// <summary>True if OpenSSL decides the result, and either result would be safe.</summary>
    public bool NeedsOpenSsl { get; init; }
}

/// <summary>A client's files and a server's chain. Each part that is null has its ordinary form.</summary>
internal sealed record CertificateSetup
{
    /// <summary>The text of the CA file. Ordinarily, it has the root.</summary>
    public string? Trusted { get; init; }

    /// <summary>The text of the certificate file. Ordinarily, it has the key, the certificate and the issuer.</summary>
    public string? Own { get; init; }

    /// <summary>The bytes of a certificate file that is no text.</summary>
    public byte[]? OwnBytes { get; init; }

    /// <summary>The text of a separate key file.</summary>
    public string? Key { get; init; }

    public string? Password { get; init; }

    /// <summary>The server's certificate, followed by the CAs that it sends. Ordinarily, it sends the issuer.</summary>
    public X509Certificate2[]? Shown { get; init; }
}
