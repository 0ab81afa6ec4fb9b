using System.Diagnostics;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Packages;

/// <summary>Puts a package into a directory: a new one with the published program, or that of a release.</summary>
internal static class Deliverables
{
    /// <summary>The directory of the release that <c>packaging/release/try.sh</c> tries, or null.</summary>
    public static string? Release { get; } = Environment.GetEnvironmentVariable("QUOLL_RELEASE");

    public static Task<string> DebianPackageAsync(string directory) => GetAsync("deb", "*_amd64.deb", directory, "0");

    public static Task<string> ImageAsync(string directory) => GetAsync("image", "*-amd64.oci.tar", directory, "1");

    public static Task<string> ChartAsync(string directory) => GetAsync("helm", "*.tgz", directory, "");

    /// <summary>The version of the published program, without its commit.</summary>
    public static async Task<string> VersionAsync()
    {
        var run = await PackagingScript.RunAsync(new ProcessStartInfo(ServerCommand.QuollProgram, ["--version"]));
        return run.Success().Trim().Split('+')[0];
    }

    private static async Task<string> GetAsync(string builder, string pattern, string directory, string compression)
    {
        if (Release is not null)
        {
            var file = new DirectoryInfo(Release).GetFiles(pattern).Single();
            Directory.CreateDirectory(directory);
            return file.CopyTo(Path.Combine(directory, file.Name), overwrite: true).FullName;
        }

        // A package must work even if its builder has a strict umask, and the program's file has another name.
        using var renamed = new TempDirectory();
        var program = renamed.File("renamed");
        File.CreateSymbolicLink(program, Path.GetFullPath(ServerCommand.QuollProgram));
        var script = $"{PackagingScript.Source}/packaging/{builder}/build.sh";
        var build = new ProcessStartInfo(
            "sh", ["-c", "umask 027; exec \"$0\" \"$@\"", script, directory, program]);
        build.Environment["COMPRESSION"] = compression;
        return (await PackagingScript.RunAsync(build)).Success().Trim();
    }
}
