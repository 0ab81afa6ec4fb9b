using System.Security.Cryptography.X509Certificates;
using Quoll.Server.Config;

namespace Quoll.Server.Tls;

/// <summary>
/// Decides whether others would refuse new certificates of this server. Their settings are unknown, and may differ from its own. So a
/// fault counts only if the certificates in use do not have it, too.
/// </summary>
/// <param name="security">The connections that use the certificates.</param>
/// <param name="fresh">The new content of the stores.</param>
internal sealed class RenewalCheck(ConnectionSecurity security, TlsMaterial fresh)
{
    private readonly TlsOptions _options = security.Options;
    private readonly TlsMaterial _old = security.Stores.Current;
    private readonly DateTimeOffset _now = security.Stores.Clock.GetUtcNow();

    /// <summary>
    /// Returns why the new content must not be used, or null. It may wait for a CA's revocation list.
    /// </summary>
    public string? Fault()
    {
        Func<TlsMaterial, string?>[] checks = _options.Stores.IsBetweenServers
            ? [Weak, ForOtherHost, one => Untrusted(one, CertificateFacts.ServerUse), NotForDialling, Revoked]
            : [Weak, NotForServers, ExpiredIssuer];
        var fault = checks.Select(check => check(fresh) is { } found && check(_old) is null ? found : null)
            .OfType<string>().FirstOrDefault() ?? (_options.Stores.IsBetweenServers ? null : BrokenChain());
        var others = _options.Stores.IsBetweenServers ? "other servers" : "clients";
        return fault is null
            ? null
            : $"the new certificate files ({_options.Prefix}* settings) were not loaded, because "
                + $"{others} would refuse this server: {fault}";
    }

    /// <summary>Returns the changes that lock out others unless the operator has prepared them.</summary>
    public IEnumerable<string> Warnings()
    {
        var (before, after) = (Own(_old), Own(fresh));
        var start = $"{_options.Prefix}keyStore.location: the new certificate";
        string[] lost = [.. CertificateFacts.HostsOf(before).Except(CertificateFacts.HostsOf(after), StringComparer.OrdinalIgnoreCase)
            .Where(host => !CertificateFacts.Names(after, host))];
        if (lost.Length > 0)
            yield return $"{start} is for {CertificateFacts.NamesOf(after)}, and no longer for {string.Join(", ", lost)}";
        if (!HasSameIssuer)
            yield return $"{start} has a different CA. Make sure that connecting clients and servers trust this CA: "
                + JavaName.Of(after.IssuerName);
    }

    private bool HasSameIssuer => Own(_old).IssuerName.RawData.AsSpan().SequenceEqual(Own(fresh).IssuerName.RawData);

    private static X509Certificate2 Own(TlsMaterial material) => material.Certificate!.TargetCertificate;

    private static X509Certificate2Collection Sent(TlsMaterial material) => [.. material.Certificate!.IntermediateCertificates];

    private static string? Weak(TlsMaterial material) =>
        CertificateStrength.OwnFault(Own(material)) is { } fault ? $"its certificate {fault}" : null;

    private static string? NotForServers(TlsMaterial material) =>
        CertificateFacts.Permits(Own(material), CertificateFacts.ServerUse)
            ? null
            : "its certificate lacks the extended key usage serverAuth";

    private string? NotForDialling(TlsMaterial material) =>
        _options.Demand is CertificateDemand.None or CertificateDemand.Optional
            ? null
            : Untrusted(material, CertificateFacts.ClientUse);

    private string? ExpiredIssuer(TlsMaterial material) => Sent(material).Any(one => _now < one.NotBefore || _now > one.NotAfter)
        ? "the certificate of its CA expired or is not valid yet"
        : null;

    private string? ForOtherHost(TlsMaterial material)
    {
        var hosts = security.Stores.HostNames;
        return !_options.ChecksNames || hosts.Any(host => CertificateFacts.Names(Own(material), host))
            ? null
            : $"its certificate is for {CertificateFacts.NamesOf(Own(material))}, not for {string.Join(" or ", hosts)}";
    }

    private string? Untrusted(TlsMaterial material, string use) =>
        PeerTrust.WhyRefused(Own(material), Sent(material), material.Trusted, use, _now);

    private string? Revoked(TlsMaterial material) =>
        PeerTrust.WhyRefused(Own(material), Sent(material), material.Trusted, CertificateFacts.ServerUse, _now, out var path)
            ?? security.Revocations?.WhyRefusedAsync(path).GetAwaiter().GetResult();

    // Clients may trust other CAs than the server does. But the same CA needs the same chain as before.
    private string? BrokenChain()
    {
        if (!HasSameIssuer || Own(_old).Thumbprint == Own(fresh).Thumbprint)
            return null;
        if (Sent(_old).Count > 0 && Sent(fresh).Count == 0)
            return "its key store no longer has the certificate of the issuing CA, "
                + JavaName.Of(Own(fresh).IssuerName);
        return Untrusted(_old, CertificateFacts.ServerUse) is null
            ? PeerTrust.WhyRefused(Own(fresh), Sent(fresh), [.. _old.Trusted, .. fresh.Trusted], CertificateFacts.ServerUse, _now)
            : null;
    }
}
