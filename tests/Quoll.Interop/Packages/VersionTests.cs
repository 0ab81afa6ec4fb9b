using Quoll.Interop.Helm;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Packages;

/// <summary>Each package has the program's version in its metadata, and its server reports it.</summary>
public sealed class VersionTests(DebianPackage package)
{
    private const string ReadAndAsk = """
        quoll sync / >&2 && quoll get /tried && echo && quoll status | grep -om1 'quoll-[0-9]*\.[0-9][0-9.]*'
        """;

    [Fact]
    public async Task The_Debian_package_serves_with_the_version_of_the_program()
    {
        CleanRoot.Require("dpkg-deb", "systemctl");
        using var files = new TempDirectory();
        var version = await Deliverables.VersionAsync();
        await package.CopyToAsync(files.Path);

        var output = await CleanRoot.RunAsync(files.Path, $"""
            rm -rf /etc/zookeeper
            dpkg --install quoll_{version}_*.deb >&2
            dpkg-query --show quoll
            runuser --user quoll /usr/share/quoll/serve >&2 &
            quoll create /tried yes --timeout 60s >&2
            {ReadAndAsk}
            """);

        Assert.Equal($"quoll\t{version}\nyes\nquoll-{version}\n", output);
    }

    [Fact]
    public async Task The_packaged_chart_and_its_image_have_the_version_of_the_program()
    {
        var version = await Deliverables.VersionAsync();
        var servers = (await Manifests.RenderAsync()).One("StatefulSet");

        var chart = await PackagingScript.RunAsync(new("helm", ["show", "chart", await Manifests.Chart.Value]));
        Assert.Contains($"version: {version}", chart.Success().Split('\n'));
        Assert.Equal($"quoll:{version}", servers.Items("spec.template.spec.containers")[0].Text("image"));
    }
}
