using System.Diagnostics;
using Quoll.Interop.Clients;
using Quoll.Interop.Packages;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Docs;

/// <summary>Compares the libraries with each release's, by Microsoft's ApiCompat, and opens its files.</summary>
public sealed class CompatibilityTests
{
    private static readonly string Releases = Path.Combine(NewUser.Root, "tests/released");

    public static TheoryData<string> Commits =>
        [.. new DirectoryInfo(Releases).GetDirectories().Select(folder => folder.Name)];

    [Theory]
    [MemberData(nameof(Commits))]
    public async Task The_libraries_are_compatible_with_sources_and_binaries_written_for_a_release(string commit)
    {
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Name;
        var released = Directory.GetFiles(Path.Combine(Releases, commit), "*.dll");
        string[] current =
            [.. released.Select(Path.GetFileNameWithoutExtension).Select(name => $"artifacts/bin/{name}/{configuration}/{name}.dll")];
        using var restore = DotNet("tool", "restore");
        await restore.FinishAsync();

        using var upgrade = Compare(released, current);
        await upgrade.FinishAsync();

        // The release lacks today's additions. If the tool misses that, it has compared nothing.
        using var downgrade = Compare(current, released);
        Assert.NotEqual(0, await downgrade.EndAsync());
        Assert.Contains("CP0002", $"{downgrade}", StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Commits))]
    public async Task What_a_release_has_stored_opens_whole(string commit)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "a network namespace needs root");
        Prerequisites.Require("ip");
        string[] check = ["check", ServerCommand.QuollProgram, $"{Releases}/{commit}/stored.tar.gz"];

        var run = await PackagingScript.RunAsync(new("unshare", ["--net", $"{Releases}/stored.sh", .. check]));

        Assert.True(run.ExitCode == 0, run.Errors + run.Output);
    }

    // Binaries depend on signatures. Sources also depend on the names of parameters.
    private static ClientProgram Compare(string[] before, string[] after) => DotNet(
        "apicompat", "--left", string.Join(',', before), "--right", string.Join(',', after), "--enable-rule-cannot-change-parameter-name");

    private static ClientProgram DotNet(params string[] arguments) =>
        ClientProgram.StartBuild(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = NewUser.Root });
}
