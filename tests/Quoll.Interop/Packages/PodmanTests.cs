using Quoll.Interop.Servers;

namespace Quoll.Interop.Packages;

/// <summary>The image in a real container engine. The steps are in <c>podman.sh</c>.</summary>
public sealed class PodmanTests(ImageRoot image)
{
    [Fact]
    public async Task Podman_loads_the_image_runs_it_on_existing_volumes_and_builds_on_it()
    {
        CleanRoot.Require("podman", "crun");
        await image.ConfigurationAsync();
        var script = $"{PackagingScript.Source}/tests/Quoll.Interop/Packages/podman.sh";

        var run = await PackagingScript.RunAsync(
            new("bash", [script, image.Archive, $"quoll:{image.Tag}", ServerCommand.QuollProgram]));

        CleanRoot.SkipIfNotPermitted(run.ExitCode, run.Errors);
        run.Success();
    }
}
