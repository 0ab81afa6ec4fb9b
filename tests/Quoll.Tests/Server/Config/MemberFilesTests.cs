using System.Runtime.Versioning;
using System.Text;
using Quoll.Core.Quorum;
using Quoll.Server.Config;

namespace Quoll.Tests.Server.Config;

/// <summary>The files that a change of the ensemble leaves beside the configuration.</summary>
public sealed class MemberFilesTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("quoll-tests-");

    [Fact]
    public void The_list_is_in_a_file_of_its_own_and_the_last_line_names_it()
    {
        Write("# lock service\ntickTime=500\nserver.1=a:1:2\nserver.2=b:1:2\ndataDir=/data\n");

        Save(7, "server.2=b:1:2;2181\nserver.1=a:1:2;2181\nserver.3=c:1:2:observer;2181");

        var listed = Portability.EscapePaths(File("zoo.cfg.dynamic.7"), _folder.FullName);
        Assert.Equal($"# lock service\ntickTime=500\ndataDir=/data\ndynamicConfigFile={listed}\n", Read("zoo.cfg"));
        Assert.Equal(
            "server.1=a:1:2:participant;0.0.0.0:2181\nserver.2=b:1:2:participant;0.0.0.0:2181\nserver.3=c:1:2:observer;0.0.0.0:2181",
            Read("zoo.cfg.dynamic.7"));
        Assert.StartsWith("# lock service\ntickTime=500\nserver.1", Read("zoo.cfg.bak"), StringComparison.Ordinal);
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public void The_copy_of_the_configuration_is_as_private_as_the_original()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no file modes");
        const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        Write("ssl.keyStore.password=hush\nserver.1=a:1:2\n");
        System.IO.File.SetUnixFileMode(File("zoo.cfg"), Private);

        Save(1, "server.1=a:1:2;2181");

        Assert.Equal(Private, System.IO.File.GetUnixFileMode(File("zoo.cfg")));
        Assert.Equal(Private, System.IO.File.GetUnixFileMode(File("zoo.cfg.bak")));
    }

    [Fact]
    public void A_configuration_that_was_edited_since_is_kept_too()
    {
        Write("server.1=a:1:2\n");
        Save(1, "server.1=a:1:2;2181");
        Write("server.1=moved:1:2\n");

        Save(1, "server.1=a:1:2;2181");

        Assert.Equal("server.1=moved:1:2\n", Read("zoo.cfg.bak"));
    }

    [Theory]
    [InlineData("clientPort=2181\r\nserver.1=a:1:2\r\n# é\r\n", "# é\r\n")]
    [InlineData("server.1 = a:1:2\\\n;2181\npeerType=observer\nautopurge.purgeInterval=1", "autopurge.purgeInterval=1\n")]
    [InlineData("#server.1=a\\\ntickTime=5\ndynamicConfigFile=/old\n", "#server.1=a\\\ntickTime=5\n")]
    [InlineData("\uFEFFserver.1=a:1:2\ngroup.1=1\nweight.1=1\nsecureClientPort=3\n", "secureClientPort=3\n")]
    public void Only_the_lines_that_the_list_replaces_are_removed(string before, string after) =>
        Assert.Equal(
            $"{after}dynamicConfigFile=/new\n",
            Encoding.UTF8.GetString(MemberFiles.Edit(Encoding.UTF8.GetBytes(before), "/new", Member.Parse(1, "a:1:2;2181", out _))));

    [Fact]
    public void The_last_three_lists_stay()
    {
        Write("dataDir=/data\n");

        foreach (var version in (long[])[0x9, 0xa, 0x10, 0x11])
            Save(version, "server.1=a:1:2;2181");

        Assert.Equal(
            ["zoo.cfg", "zoo.cfg.dynamic.10", "zoo.cfg.dynamic.11", "zoo.cfg.dynamic.a"],
            _folder.GetFiles().Select(file => file.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_link_to_the_configuration_stays_a_link()
    {
        Portability.RequireSymbolicLinks();
        System.IO.File.WriteAllText(File("real.cfg"), "server.1=a:1:2\n");
        System.IO.File.CreateSymbolicLink(File("zoo.cfg"), File("real.cfg"));

        Save(1, "server.1=a:1:2;2181");

        Assert.NotNull(new FileInfo(File("zoo.cfg")).LinkTarget);
        Assert.StartsWith("dynamicConfigFile=", Read("real.cfg"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_server_finds_its_own_line_again_although_the_list_does_not_have_it()
    {
        OwnLineFile.Save(_folder.FullName, Member.Parse(4, "d:1:2;2181", out _)!);

        Assert.Equal("d:1:2:participant;0.0.0.0:2181", OwnLineFile.Read(_folder.FullName, 4)?.ToString());
        Assert.Null(OwnLineFile.Read(_folder.FullName, 5));
    }

    [Fact]
    public void The_own_line_is_not_written_through_a_link()
    {
        Portability.RequireSymbolicLinks();
        System.IO.File.WriteAllText(File("other"), "kept");
        System.IO.File.CreateSymbolicLink(File($"{OwnLineFile.Name}.tmp"), File("other"));

        OwnLineFile.Save(_folder.FullName, Member.Parse(4, "d:1:2;2181", out _)!);

        Assert.Equal("kept", Read("other"));
        Assert.NotNull(OwnLineFile.Read(_folder.FullName, 4));
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private string File(string name) => Path.Combine(_folder.FullName, name);

    private string Read(string name) => System.IO.File.ReadAllText(File(name));

    private void Write(string text) => System.IO.File.WriteAllText(File("zoo.cfg"), text);

    private void Save(long version, string lines)
    {
        var list = EnsembleConfig.Parse($"{lines}\nversion={version:x}")!;
        new MemberFiles(File("zoo.cfg")).Save(list, list.Members[1]);
    }
}
