using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text;

namespace Quoll.Cli;

/// <summary>Names the <c>krb5.conf</c> for the Kerberos library, which reads the variable <c>KRB5_CONFIG</c> at each login.</summary>
internal static class KerberosConfiguration
{
    /// <param name="file">The file; null keeps that of the system.</param>
    public static void Use(string? file)
    {
        // .NET keeps its own copy of the environment, which libraries do not see.
        if (file is not null && !OperatingSystem.IsWindows()
            && SetVariable("KRB5_CONFIG\0"u8.ToArray(), Encoding.UTF8.GetBytes(file + '\0'), overwrites: 1) != 0)
            throw new Win32Exception(Marshal.GetLastPInvokeError());
    }

    [DllImport("libc", EntryPoint = "setenv", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SetVariable(byte[] name, byte[] value, int overwrites);
}
