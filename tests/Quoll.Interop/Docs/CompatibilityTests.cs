using System.Diagnostics;
using System.Text.RegularExpressions;
using Quoll.Interop.Clients;
using Quoll.Interop.Embedded;
using Quoll.Interop.Packages;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Docs;

/// <summary>
/// Compares the libraries with the last release's. Opens each release's files, and replays the transcripts.
/// </summary>
public sealed partial class CompatibilityTests
{
    private static readonly string Releases = Path.Combine(NewUser.Root, "tests/released");

    private static readonly string[] ReleasedCommits =
    [
        .. RowOfRelease().Matches(File.ReadAllText(Path.Combine(NewUser.Root, "RELEASING.md")))
            .Select(row => row.Groups[1].Value),
    ];

    private static readonly string LastRelease = Path.Combine(Releases, ReleasedCommits[^1]);

    public static TheoryData<string> Commits => [.. ReleasedCommits];

    // Each release has passed this test, so the last one has the members of all.
    [Fact]
    public async Task The_libraries_are_compatible_with_sources_and_binaries_written_for_the_last_release()
    {
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Name;
        var released = Directory.GetFiles(LastRelease, "*.dll");
        Assert.NotEmpty(released);
        string[] current =
            [.. released.Select(Path.GetFileNameWithoutExtension).Select(name => $"artifacts/bin/{name}/{configuration}/{name}.dll")];
        using var restore = DotNet("tool", "restore");
        await restore.FinishAsync();

        using var upgrade = Compare(released, current);
        await upgrade.FinishAsync();
    }

    [Fact]
    public async Task The_comparison_of_libraries_reports_a_removed_member()
    {
        using var restore = DotNet("tool", "restore");
        await restore.FinishAsync();

        using var downgrade =
            Compare([$"{Releases}/83a564a/Quoll.Client.dll"], [$"{Releases}/3fb8923/Quoll.Client.dll"]);

        Assert.NotEqual(0, await downgrade.EndAsync());
        Assert.Contains("CP0002", $"{downgrade}", StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Commits))]
    public async Task What_a_release_has_stored_opens_whole(string commit)
    {
        Prerequisites.RequireNamespaces();
        string[] check = ["check", ServerCommand.QuollProgram, $"{Releases}/{commit}/stored.tar.gz", Application.Path];

        var run = await PackagingScript.RunAsync(new("unshare", ["--net", $"{Releases}/stored.sh", .. check]));

        Assert.True(run.ExitCode == 0, run.Errors + run.Output);
    }

    [Fact]
    public async Task The_commands_and_configurations_of_all_releases_give_the_recorded_results()
    {
        Prerequisites.RequireNamespaces();
        Prerequisites.Require("curl", "openssl", "python3");
        string[] build = [ServerCommand.QuollProgram, AppContext.BaseDirectory, $"{NewUser.Root}/packaging/bin"];

        var run = await PackagingScript.RunAsync(new($"{Releases}/replay.py", ["check", LastRelease, .. build]));

        Assert.True(run.ExitCode == 0, run.Errors + run.Output);
    }

    // Binaries depend on signatures. Sources also depend on the names of parameters.
    private static ClientProgram Compare(string[] before, string[] after) => DotNet(
        "apicompat", "--left", string.Join(',', before), "--right", string.Join(',', after), "--enable-rule-cannot-change-parameter-name");

    private static ClientProgram DotNet(params string[] arguments) =>
        ClientProgram.StartBuild(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = NewUser.Root });

    [GeneratedRegex(@"^\| [0-9.]+ \| ([0-9a-f]{7,}) \|", RegexOptions.Multiline)]
    private static partial Regex RowOfRelease();
}
