using Quoll.Core.Sessions;

namespace Quoll.Tools.Survey;

/// <summary>Lets a tool compare session secrets, and reveals no more than a session's password.</summary>
/// <param name="Use">The value of <c>sessionSecretUse</c>, or <c>none</c>.</param>
/// <param name="Fingerprint">
/// The start of the password for session 0, which no server accepts. Null while clients get no passwords that are made
/// with a secret.
/// </param>
internal sealed record SecretReport(string Use, string? Fingerprint)
{
    private const int FingerprintLength = 4;

    public static SecretReport None { get; } = new("none", null);

    public static SecretReport Of(SessionSecret? secret)
    {
        if (secret is null)
            return None;
        if (secret.Use == SecretUse.Accept)
            return new("accept", null);
        Span<byte> password = stackalloc byte[SessionPassword.Length];
        new SessionPasswords(secret).Write(0, password);
        var use = secret.Use == SecretUse.Give ? "give" : "require";
        return new(use, Convert.ToHexStringLower(password[..FingerprintLength]));
    }

    /// <summary>True if this server is known to refuse the passwords that the other one gives to its clients.</summary>
    public bool Refuses(SecretReport other) =>
        other.Fingerprint is null ? Use == "require" : Use != "accept" && Fingerprint != other.Fingerprint;
}
