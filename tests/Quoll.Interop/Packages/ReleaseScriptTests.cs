using Quoll.Interop.Servers;

namespace Quoll.Interop.Packages;

/// <summary>The first steps of <c>release.sh</c>, in a repository of two commits and the series 7.3.</summary>
public sealed class ReleaseScriptTests
{
    private const string Repository = """
        export GIT_CONFIG_GLOBAL=/dev/null IMAGE_REPOSITORY=
        git() { command git -c user.name=test -c user.email=test@example.com -c protocol.file.allow=always "$@" >&2; }
        mkdir -p "$1/origin/src" && cd "$1/origin"
        cp "$0/release.sh" .
        install -D "$0/packaging/release/names.sh" packaging/release/names.sh
        sed 's#<Version>.*<#<Version>7.3.0<#' "$0/src/Version.props" > src/Version.props
        git init && git add . && git commit -m first && git commit --allow-empty -m second
        """;

    [Fact]
    public async Task The_version_counts_the_commits_of_a_submodule_and_not_those_of_a_repository_around_an_archive()
    {
        var run = await RunAsync("""
            git submodule add "file://$PWD" module && git commit -m third
            mkdir archive && cp -r release.sh src archive
            for place in . module archive; do "$place/release.sh" --version; done
            """);

        Assert.Equal("7.3.3\n7.3.2\n7.3.0\n", run.Success());
    }

    [Theory]
    [InlineData("touch new; ./release.sh", "commit or remove these changes")]
    [InlineData("git clone --depth=1 file://$PWD ../last; ../last/release.sh", "this clone is shallow")]
    [InlineData("git tag v7.3.1; ./release.sh", "the tag v7.3.1 does not match this commit's version, 7.3.2")]
    [InlineData("git tag v7.3.2 HEAD~; ./release.sh v7.3.2", "this commit does not have the tag v7.3.2")]
    [InlineData("git tag -am yes v7.3.2; mkdir -p artifacts/release/7.3.2; ./release.sh v7.3.2", "exists already")]
    public async Task A_release_whose_version_could_mean_other_files_is_refused(string commands, string why)
    {
        var run = await RunAsync(commands);

        Assert.Contains(why, run.Errors, StringComparison.Ordinal);
        Assert.Equal(2, run.ExitCode);
    }

    [Theory]
    [InlineData("ghcr.io/Team/quoll", "IMAGE_REPOSITORY must be")]
    [InlineData("https://ghcr.io/team/quoll", "IMAGE_REPOSITORY must be")]
    [InlineData("ghcr.io/team/quoll:1", "IMAGE_REPOSITORY must be")]
    [InlineData("team/quoll", "IMAGE_REPOSITORY must be")]
    [InlineData("ghcr.io/team/quoll", "exists already")]
    [InlineData("localhost:5000/quoll", "exists already")]
    public async Task Only_a_valid_name_of_the_image_reaches_the_next_check(string name, string why)
    {
        var run = await RunAsync($"mkdir -p artifacts/release/7.3.2; IMAGE_REPOSITORY={name} ./release.sh");

        Assert.Contains(why, run.Errors, StringComparison.Ordinal);
        Assert.Equal(2, run.ExitCode);
    }

    private static async Task<PackagingScript> RunAsync(string commands)
    {
        Prerequisites.Require("git");
        using var files = new TempDirectory();
        return await PackagingScript.RunAsync(
            new("bash", ["-ec", $"{Repository}\n{commands}", PackagingScript.Source, files.Path]));
    }
}
