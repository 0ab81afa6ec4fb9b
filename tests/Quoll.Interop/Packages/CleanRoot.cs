using System.Diagnostics;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Packages;

/// <summary>Runs commands in a copy of a root directory, with their own processes; <c>container.sh</c> says how.</summary>
internal static class CleanRoot
{
    /// <summary>The exit code of <c>container.sh</c> if the machine does not allow it to make the copy.</summary>
    private const int NotPermitted = 90;

    /// <summary>Skips the test without root rights, without the compiler of the native program, or without these programs.</summary>
    public static void Require(params string[] programs)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "packages are installed in a copy of a root directory, which needs root");
        Prerequisites.Require(["gcc", "ip", .. programs]);
    }

    /// <summary>The command that runs a command in a copy of a root directory.</summary>
    /// <param name="root">The root directory.</param>
    /// <param name="point">An empty directory, where the copy is mounted.</param>
    /// <param name="files">A directory that the command finds at <c>/mnt</c>.</param>
    /// <param name="user">The number of the user. For another one than 0, only the volumes can be written.</param>
    /// <param name="command">The command.</param>
    public static ProcessStartInfo Enter(string root, TempDirectory point, string files, int user, params string[] command) =>
        new(Path.Combine(PackagingScript.Source, "tests/Quoll.Interop/Packages/container.sh"),
            [root, point.Path, files, $"{user}", .. command]);

    /// <summary>Runs a script on a copy of this machine, with its own loopback address, so all default ports are free.</summary>
    /// <param name="files">A directory that the script finds at <c>/mnt</c>.</param>
    /// <param name="script">Commands for bash. An error ends them.</param>
    /// <returns>Their output.</returns>
    public static async Task<string> RunAsync(string files, string script)
    {
        using var point = new TempDirectory();
        var enter = Enter("/", point, files, 0, "/bin/bash", "-c", $"set -e; mount -t tmpfs tmpfs /tmp; cd /mnt\n{script}");
        var run = await PackagingScript.RunAsync(new ProcessStartInfo("unshare", ["--net", enter.FileName, .. enter.ArgumentList]));
        SkipIfNotPermitted(run.ExitCode, run.Errors);
        return run.Success();
    }

    public static void SkipIfNotPermitted(int exitCode, string errors) =>
        Assert.SkipWhen(exitCode == NotPermitted, $"this test needs to mount file systems, and was refused: {errors}");
}
