using Quoll.Cli.Doctor;
using Quoll.Server.Config;
using Quoll.Tools.Findings;

namespace Quoll.Tests.Cli;

/// <summary>Each test begins with a machine whose takeover has disabled the old service, but not blocked it.</summary>
public sealed class TakeoverChecksTests : IDisposable
{
    private const string OwnConfig = "/etc/quoll/zoo.cfg";
    private const string OldConfig = "/etc/zookeeper/conf/zoo.cfg";
    private const string InitScript = "/etc/init.d/zookeeper";
    private const string OldUnit = "/etc/systemd/system/zookeeper.service";
    private const string Enabled = "/etc/systemd/system/multi-user.target.wants/quoll.service";

    private readonly string _root = Directory.CreateTempSubdirectory().FullName;

    public TakeoverChecksTests()
    {
        Write(OwnConfig, "clientPort=2181\n");
        Write(OldConfig, "clientPort = 2181\r\n#clientPort=2182\r\n");
        Write(InitScript);
        Write(Enabled);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(InitScript)]
    [InlineData(OldUnit)]
    [InlineData("/usr/lib/systemd/system/zookeeper.service")]
    public void An_old_service_is_a_warning_until_it_is_blocked(string service)
    {
        File.Delete(_root + InitScript);
        Write(service);

        var finding = Assert.Single(Check());
        Assert.Equal(Weight.Warning, finding.Weight);
        Assert.EndsWith("take-over --block-old-service", finding.Advice, StringComparison.Ordinal);

        Write($"{OldUnit}.d/quoll-take-over.conf");
        Assert.Empty(Check());
    }

    [Theory]
    [InlineData(Enabled)]
    [InlineData(InitScript)]
    [InlineData(OldConfig)]
    public void Going_back_or_removing_the_old_server_ends_the_warning(string file)
    {
        File.Delete(_root + file);

        Assert.Empty(Check());
    }

    [Theory]
    [InlineData("/dev/null")]
    [InlineData("/usr/lib/systemd/system/quoll.service")]
    public void A_mask_or_an_alias_ends_the_warning(string target)
    {
        Portability.RequireSymbolicLinks();
        File.CreateSymbolicLink(_root + OldUnit, target);

        Assert.Empty(Check());
    }

    [Fact]
    public void A_server_on_another_port_is_a_warning_only_after_a_takeover()
    {
        Write(OwnConfig, "clientPort=2182\n");
        Assert.Empty(Check());

        Write("/var/backups/quoll-take-over.a1B2c3/settings.tar");
        Assert.Single(Check());
    }

    [Fact]
    public void Another_configuration_gets_no_warning() => Assert.Empty(TakeoverChecks.Run("/srv/zoo.cfg", _root));

    [Fact]
    public void The_takeover_knows_which_of_the_old_servers_flags_are_protective()
    {
        var script = File.ReadAllText(Path.Combine(SourceRoot.Directory, "packaging/deb/take-over"));
        var prefixes = script.Split("protective_keys=(")[1].Split(')')[0]
            .Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

        Assert.Empty(
            from key in ConfigKeys.All
            where key.Source != ApacheSource.QuollOnly
            where key.Danger > KeyDanger.None != KeyTraits.Has(prefixes, key.Name)
            select key.Name);
    }

    private IEnumerable<Finding> Check() => TakeoverChecks.Run(OwnConfig, _root);

    private void Write(string path, string text = "")
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_root + path)!);
        File.WriteAllText(_root + path, text);
    }
}
