using System.Security.Cryptography;
using System.Text;
using Quoll.Client;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Protocol.Platform;

namespace Quoll.Cli.Trial;

/// <summary>
/// The superuser of <c>serve --ensemble</c>, whose random password is in a file that only its owner can read. The shell
/// uses it only for maintenance requests, so that ACLs apply to all commands on znodes.
/// </summary>
internal static class TrialSuperuser
{
    private const string User = "super";
    private const string FileName = "superuser-password";
    private const int PasswordLength = 32;

    /// <summary>Creates the password unless the ensemble has one, and returns the value for superDigest.</summary>
    public static string Prepare(string ensemble, PeerOptions options)
    {
        // An existing password stays valid: the ensemble may already be running on other ports.
        if (PasswordIn(ensemble) is not { Length: PasswordLength } password)
        {
            password = RandomNumberGenerator.GetHexString(PasswordLength);
            using var file = PrivateFiles.Create(Path.Combine(ensemble, FileName));
            file.Write(Encoding.UTF8.GetBytes(password));
        }

        return new AccessControl(options).DigestOf($"{User}:{password}");
    }

    /// <summary>Returns the login if the client is connected to the ensemble in <c>./quoll-data</c>.</summary>
    public static async Task<Credential?> FindAsync(Invocation invocation, ZooKeeperClient client)
    {
        var ensemble = Path.GetDirectoryName(await TrialData.FindAsync(invocation, client));
        var password = string.IsNullOrEmpty(ensemble) ? null : PasswordIn(ensemble);
        return password is null ? null : Credential.Digest(User, password);
    }

    private static string? PasswordIn(string ensemble)
    {
        var file = Path.Combine(ensemble, FileName);
        return File.Exists(file) ? File.ReadAllText(file) : null;
    }
}
