using System.Security.Cryptography.X509Certificates;
using Quoll.Core;
using Quoll.Core.Access;

namespace Quoll.Server.Tls;

/// <summary>
/// <c>quoll init</c> gives its superusers names that any CA might issue. So while a trust store has a CA of
/// <c>init</c>, no other CA may issue them. A subject that the operator has chosen can come from any CA.
/// </summary>
internal sealed class SuperuserNames(Func<PeerOptions> options)
{
    public const string CaPrefix = "CN=Quoll CA ";

    /// <param name="path">A trusted certificate, and its CAs up to the trusted one.</param>
    /// <param name="trusted">The trust store.</param>
    public string? WhyRefused(List<X509Certificate2> path, X509Certificate2Collection trusted)
    {
        if (IsOfInit(path[^1]) || !trusted.Any(IsOfInit))
            return null;
        var (subject, current) = (JavaName.Of(path[0]), options());
        var isReserved = subject == current.SuperSubject
            ? subject == "CN=admin"
            : new AccessControl(current).HasSuperPrefix(subject);
        return !isReserved ? null : $"its certificate, {subject}, is from {path[^1].Subject}, but only the CA of "
            + "quoll init may issue that superuser. " + (subject == current.SuperSubject
                ? "Name another subject in X509AuthenticationProvider.superUser"
                : "Use a name without the prefix of superCertificatePrefix");
    }

    private static bool IsOfInit(X509Certificate2 ca) => ca.Subject.StartsWith(CaPrefix, StringComparison.Ordinal);
}
