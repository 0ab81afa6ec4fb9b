using System.Diagnostics;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Packages;

/// <summary>Runs commands in a copy of this machine, with their own processes; <c>clean-root.sh</c> says how.</summary>
internal static class CleanRoot
{
    /// <summary>The exit code of <c>clean-root.sh</c> and <c>cage.sh</c> if the machine does not allow them.</summary>
    private const int NotPermitted = 77;

    /// <summary>Skips the test without root rights, without the compiler of the native program, or without these programs.</summary>
    public static void Require(params string[] programs)
    {
        Prerequisites.RequireNamespaces();
        Prerequisites.Require(["gcc", .. programs]);
    }

    /// <summary>The command that runs a command in a copy of this machine.</summary>
    /// <param name="point">An empty directory, where the copy is mounted.</param>
    /// <param name="files">A directory that the command finds at <c>/mnt</c>.</param>
    /// <param name="command">The command.</param>
    public static ProcessStartInfo Enter(TempDirectory point, string files, params string[] command) =>
        new(Path.Combine(PackagingScript.Source, "tests/Quoll.Interop/Packages/clean-root.sh"),
            [point.Path, files, .. command]);

    /// <summary>Runs a script on a copy of this machine, with its own loopback address, so all default ports are free.</summary>
    /// <param name="files">A directory that the script finds at <c>/mnt</c>.</param>
    /// <param name="script">Commands for bash. An error ends them.</param>
    /// <returns>Their output.</returns>
    public static async Task<string> RunAsync(string files, string script)
    {
        using var point = new TempDirectory();
        var enter = Enter(point, files, "/bin/bash", "-c", $"set -e; mount -t tmpfs tmpfs /tmp; cd /mnt\n{script}");
        var run = await PackagingScript.RunAsync(new ProcessStartInfo("unshare", ["--net", enter.FileName, .. enter.ArgumentList]));
        SkipIfNotPermitted(run.ExitCode, run.Errors);
        return run.Success();
    }

    /// <summary>Like <see cref="RunAsync"/>, but first boots systemd on the copy.</summary>
    public static async Task<string> BootAsync(string files, string script)
    {
        Prerequisites.Require("systemd-nspawn", "pgrep");
        var scripts = $"{PackagingScript.Source}/tests/platforms";
        string[] boot = [$"{scripts}/boot.sh", "/", files, "bash", "-ec", script];
        var run = await PackagingScript.RunAsync(new ProcessStartInfo($"{scripts}/cage.sh", boot));
        SkipIfNotPermitted(run.ExitCode, run.Errors);
        return run.Success();
    }

    public static void SkipIfNotPermitted(int exitCode, string errors) =>
        Assert.SkipWhen(exitCode == NotPermitted, $"this test needs to mount file systems, and was refused: {errors}");
}
