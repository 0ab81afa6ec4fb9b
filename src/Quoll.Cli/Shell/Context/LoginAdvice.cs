using Quoll.Client;

namespace Quoll.Cli.Shell;

/// <summary>Says how to become another user. Users who have only a certificate have no password to give.</summary>
internal static class LoginAdvice
{
    /// <summary>The option with which the user has logged in, or could.</summary>
    public static string OptionFor(ZooKeeperClientOptions? options) =>
        HasOnlyCertificate(options) ? "--client-configuration" : "--auth";

    /// <inheritdoc cref="OptionFor(ZooKeeperClientOptions?)"/>
    public static string OptionFor(Invocation invocation) => OptionFor(OptionsOf(invocation));

    /// <summary>A sentence for a user whom an ACL has refused.</summary>
    public static string AfterRefusal(ZooKeeperClientOptions? options) => HasOnlyCertificate(options)
        ? "Connect with the certificate of a user who has access (--client-configuration)."
        : "Add an identity with addauth or --auth.";

    /// <inheritdoc cref="AfterRefusal(ZooKeeperClientOptions?)"/>
    public static string AfterRefusal(Invocation invocation) => AfterRefusal(OptionsOf(invocation));

    private static ZooKeeperClientOptions OptionsOf(Invocation invocation) =>
        invocation.Shell.Connected?.Options ?? invocation.Shell.Settings.Client(invocation.Parsed);

    private static bool HasOnlyCertificate(ZooKeeperClientOptions? options) =>
        options is { Credentials.Count: 0, Tls: { } tls } && tls().ClientCertificateContext is not null;
}
