using Quoll.Interop.Packages;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Manual;

/// <summary>
/// Runs the commands of the manual as they are written. Each page has a scene in <c>scenes</c>, which prepares the
/// machines, runs the page's blocks, and checks their effects. A block that its scene leaves out fails the test.
/// </summary>
internal static class Scene
{
    private const string Play = ". /mnt/quoll/tests/Quoll.Interop/Manual/stage.sh";

    // The copy does not depend on the user who has cloned the repository, or on that user's umask.
    private const string CopyCheckout = """
        mkdir "$1"
        tar -c -C "$0" --mode=a+rX,go-w --exclude=./artifacts --exclude=.git --exclude=node_modules . |
          tar -x --no-same-owner -C "$1"
        """;

    /// <summary>The names of the scenes that the pages need.</summary>
    public static IEnumerable<string> All => Commands.Select(block => block.Scene).OfType<string>().Distinct();

    private static IEnumerable<ManualPage.Block> Blocks => ManualPage.All.SelectMany(page => page.Blocks);

    private static IEnumerable<ManualPage.Block> Commands => Blocks.Where(block => block.HasCommands);

    /// <summary>The rows of a theory. <c>--filter-trait scene=tour</c> selects one of them.</summary>
    public static TheoryDataRow<string>[] Rows(params IEnumerable<string> scenes) =>
        [.. scenes.Select(scene => new TheoryDataRow<string>(scene) { Traits = { ["scene"] = [scene] } })];

    public static async Task PlayAsync(string scene, DebianPackage package)
    {
        Assert.Contains(scene, All);
        CleanRoot.Require("apt", "curl", "openssl", "script", "systemctl", "/usr/sbin/kadmin.local", "kinit");
        Prerequisites.Require("/usr/share/zookeeper/bin/zkCli.sh", Prerequisites.PythonPackage("kazoo"));
        using var files = new TempDirectory();
        string[] copy = ["-ec", CopyCheckout, PackagingScript.Source, files.File("quoll")];
        (await PackagingScript.RunAsync(new("bash", copy))).Success();
        File.Copy(ServerCommand.QuollProgram, files.File("program"));
        if (scene == "upgrade")
            await package.CopyToAsync(files.File("quoll/new"));
        Write(files.File("waiting"), Commands.Where(block => block.Scene == scene));
        Write(files.File("shown"),
            from block in Commands
            where block.Scene == scene && block.Output is not null
            select block with { Text = block.Output! });
        Write(files.File("samples"), Blocks.Where(block => !block.HasCommands));

        if (scene == "nightly")
            await PlayWithNetworkAsync(files, scene);
        else
            await CleanRoot.BootAsync(files.Path, $"{Play} {scene}");

        Assert.Empty(Directory.GetFiles(files.File("waiting")).Select(file => $"not run: {Path.GetFileName(file)}"));
        Assert.Empty(Directory.GetFiles(files.File("shown")).Select(file => $"not compared: {Path.GetFileName(file)}"));
    }

    private static void Write(string folder, IEnumerable<ManualPage.Block> blocks)
    {
        Directory.CreateDirectory(folder);
        foreach (var block in blocks)
            File.WriteAllText(Path.Combine(folder, block.Place), block.Text);
    }

    // Builds download packages.
    private static async Task PlayWithNetworkAsync(TempDirectory files, string scene)
    {
        using var point = new TempDirectory();
        var command = CleanRoot.Enter(point, files.Path, "/bin/bash", "-c", $"{Play} {scene}");
        var run = await PackagingScript.RunAsync(command, TimeSpan.FromHours(1));
        CleanRoot.SkipIfNotPermitted(run.ExitCode, run.Errors);
        run.Success();
    }
}
