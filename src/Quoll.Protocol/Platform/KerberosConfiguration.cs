using System.ComponentModel;

namespace Quoll.Protocol.Platform;

/// <summary>Names the <c>krb5.conf</c> for the Kerberos library, which reads the variable <c>KRB5_CONFIG</c> at each login.</summary>
internal static class KerberosConfiguration
{
    /// <summary>The message for a library that cannot be loaded.</summary>
    public static string NoLibrary => OperatingSystem.IsLinux()
        ? "MIT's Kerberos library is missing; on Debian, it is in the package libgssapi-krb5-2"
        : "Quoll supports Kerberos only on Linux; use DIGEST-MD5 or TLS certificates on this system";

    /// <param name="file">The file; null keeps that of the system.</param>
    public static void Use(string? file)
    {
        // .NET keeps its own copy of the environment, which libraries do not see.
        if (file is not null && OperatingSystem.IsLinux() && Libc.SetVariable("KRB5_CONFIG", file, overwrites: 1) != 0)
            throw new Win32Exception(Libc.LastError);
    }
}
