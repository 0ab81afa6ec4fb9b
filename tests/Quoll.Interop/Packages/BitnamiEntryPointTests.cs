using System.Diagnostics;
using System.Text.RegularExpressions;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Packages;

/// <summary>The entry point for Bitnami's chart, with its folders moved to a temporary directory.</summary>
public sealed class BitnamiEntryPointTests : IDisposable
{
    private readonly TempDirectory _root = new();

    private string Configuration => _root.File("opt/bitnami/zookeeper/conf/zoo.cfg");

    public BitnamiEntryPointTests() => Directory.CreateDirectory(Path.GetDirectoryName(Configuration)!);

    public void Dispose() => _root.Dispose();

    [Theory]
    [InlineData("ZOO_ENABLE_AUTH=True", "sessionRequireClientSASLAuth=true")]
    [InlineData("ALLOW_ANONYMOUS_LOGIN=No", "enforce.auth.enabled = TRUE")]
    [InlineData("ZOO_ENABLE_QUORUM_AUTH=YES", "quorum.auth.serverRequireSasl=true")]
    [InlineData("ZOO_TLS_CLIENT_ENABLE=1", "secureClientPort=3181")]
    [InlineData("ZOO_TLS_QUORUM_ENABLE=TRUE", "sslQuorum=true")]
    public async Task A_switch_that_closes_something_needs_its_settings_or_a_file_that_has_them(
        string variable, string line)
    {
        Assert.Equal(2, (await RunAsync(variable)).ExitCode);
        await File.WriteAllTextAsync(Configuration, $"# {line}\n");
        Assert.Equal(2, (await RunAsync(variable)).ExitCode);
        await File.WriteAllTextAsync(Configuration, $"{line}\n");
        (await RunAsync(variable)).Success();
    }

    [Theory]
    [InlineData("ZOO_ENABLE_AUTH=enabled")]
    [InlineData("ZOO_ENABLE_AUTH_FILE=/no/such/file")]
    [InlineData("ZOO_CLIENT_PASSWORD_FILE=/no/such/file")]
    public async Task A_switch_that_cannot_be_read_is_refused(string variable) => Assert.Equal(2, (await RunAsync(variable)).ExitCode);

    [Fact]
    public async Task All_switches_have_the_same_spellings()
    {
        (await RunAsync("ZOO_ENABLE_PROMETHEUS_METRICS=true", "ZOO_RECONFIG_ENABLED=Yes", "ZOO_ENABLE_ADMIN_SERVER=0", "ZOO_CFG_a_b=c d"))
            .Success();

        Assert.Superset(
            new HashSet<string> { "metricsProvider.httpPort=7000", "reconfigEnabled=true", "admin.enableServer=false", "a.b=c d" },
            (await File.ReadAllLinesAsync(Configuration)).ToHashSet());
    }

    [Theory]
    [InlineData("one")]
    [InlineData("one,${user.name}")]
    public async Task Passwords_that_the_server_would_misread_are_refused_at_each_start(string passwords)
    {
        string[] variables = ["ZOO_ENABLE_AUTH=yes", "ZOO_SERVER_USERS=a,b", $"ZOO_SERVER_PASSWORDS={passwords}"];
        Assert.Equal(2, (await RunAsync(variables)).ExitCode);
        Assert.Equal(2, (await RunAsync(variables)).ExitCode);
        (await RunAsync([.. variables, "ZOO_SERVER_PASSWORDS=one,two"])).Success();
    }

    [Theory]
    [InlineData("[fd00::1]:2888:3888::7", "server.7=[fd00::1]:2888:3888;2181")]
    [InlineData("a:2888:3888,[fd00::1]:2888:3888", "server.2=[fd00::1]:2888:3888;2181")]
    public async Task An_IPv6_address_stays_whole(string servers, string line)
    {
        (await RunAsync($"ZOO_SERVERS={servers}")).Success();
        Assert.Contains(line, await File.ReadAllLinesAsync(Configuration));
    }

    private async Task<PackagingScript> RunAsync(params string[] variables)
    {
        var script = await File.ReadAllTextAsync(Path.Combine(PackagingScript.Source, "packaging/image/bitnami-entrypoint.sh"));
        script = Regex.Replace(script, "(?<==)(/opt)?/bitnami/", folder => _root.Path + folder.Value);
        return await PackagingScript.RunAsync(new ProcessStartInfo("env", [.. variables, "bash", "-c", script, "entrypoint", "true"]));
    }
}
