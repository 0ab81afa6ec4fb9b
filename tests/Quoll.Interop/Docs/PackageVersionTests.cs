using System.Diagnostics;
using System.IO.Compression;
using System.Xml.Linq;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Docs;

/// <summary>Looks into the NuGet packages.</summary>
public sealed class PackageVersionTests(NewUser user)
{
    [Fact]
    public async Task The_packages_their_references_to_each_other_and_their_libraries_have_one_version()
    {
        using var files = new TempDirectory();
        foreach (var package in Directory.GetFiles(await user.FeedAsync(), "*.nupkg"))
            await ZipFile.ExtractToDirectoryAsync(package, files.Path, true, TestContext.Current.CancellationToken);

        var facts = Directory.GetFiles(files.Path, "*.nuspec").Select(file => XDocument.Load(file)).Descendants();
        var packages = facts.Where(fact => fact.Name.LocalName == "version").Select(fact => fact.Value);
        var references = from fact in facts
                         where fact.Attribute("id")?.Value.Split('.')[0] == "Quoll"
                         select fact.Attribute("version")!.Value;
        var libraries = from file in Directory.GetFiles(files.File("lib"), "*.dll", SearchOption.AllDirectories)
                        select FileVersionInfo.GetVersionInfo(file).ProductVersion!.Split('+')[0];

        var version = Assert.Single(packages.Distinct());
        Assert.Equal([version], libraries.Distinct());

        // Without the brackets, NuGet would also accept a later version, whose internal members may differ.
        Assert.Equal([$"[{version}]"], references.Distinct());
        Assert.DoesNotContain(facts.Attributes("id"), id => id.Value.EndsWith("Analyzers", StringComparison.Ordinal));
    }
}
