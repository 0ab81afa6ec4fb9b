using Quoll.Client;

namespace Quoll.Cli;

/// <summary>
/// Says how to become another user. If the user has only a certificate, the ensemble may have no passwords at all. The
/// shell cannot know that, so it then names a certificate as an example.
/// </summary>
internal static class LoginAdvice
{
    private const string ByCertificate = "for example with another certificate (--client-configuration)";

    /// <summary>The end of a sentence such as "Log in as the superuser, …".</summary>
    public static string How(Invocation invocation) =>
        HasOnlyCertificate(OptionsOf(invocation)) ? ByCertificate : "with --auth";

    /// <summary>A sentence for a user whom an ACL has refused.</summary>
    public static string AfterRefusal(ZooKeeperClientOptions? options) => HasOnlyCertificate(options)
        ? $"Log in as a user who has access, {ByCertificate}."
        : "Add an identity with addauth or --auth.";

    /// <inheritdoc cref="AfterRefusal(ZooKeeperClientOptions?)"/>
    public static string AfterRefusal(Invocation invocation) => AfterRefusal(OptionsOf(invocation));

    private static ZooKeeperClientOptions OptionsOf(Invocation invocation) =>
        invocation.Shell.Connected?.Options ?? invocation.Shell.Settings.Client(invocation.Parsed);

    private static bool HasOnlyCertificate(ZooKeeperClientOptions? options) =>
        options is { Credentials.Count: 0, Tls: { } tls } && tls().ClientCertificateContext is not null;
}
