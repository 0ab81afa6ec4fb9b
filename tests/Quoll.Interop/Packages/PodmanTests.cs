using Quoll.Interop.Servers;

namespace Quoll.Interop.Packages;

/// <summary>The short scenarios of <c>tests/platforms/image</c>. <c>./test.sh platforms</c> runs them all.</summary>
public sealed class PodmanTests
{
    private static readonly string[] Scenarios =
    [
        "version", "variables", "admin_address", "tools", "reload", "derived", "layouts", "logins", "only_tls",
        "restricted_official", "restricted_configuration", "restricted_data",
    ];

    [Fact]
    public async Task Podman_loads_the_image_and_runs_a_server_with_both_entry_points()
    {
        CleanRoot.Require("apt-get", "podman", "crun");
        using var files = new TempDirectory();
        var archive = await Deliverables.ImageAsync(files.Path);
        var script = $"{PackagingScript.Source}/tests/platforms/image/run.sh";

        var run = await PackagingScript.RunAsync(new(script, [archive, .. Scenarios]));

        CleanRoot.SkipIfNotPermitted(run.ExitCode, run.Errors);
        Assert.Contains($"quoll:{await Deliverables.VersionAsync()}\n", run.Success(), StringComparison.Ordinal);
    }
}
