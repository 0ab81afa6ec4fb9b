using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Quoll.Interop.Clients;
using Quoll.Interop.Packages;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Security;

/// <summary>The tools, with a member whose only port for clients has TLS and an address of its own.</summary>
[Trait("server", "Quoll")]
public sealed class OnlyTlsTests : IDisposable
{
    private const string Host = "127.0.9.1";
    private readonly TempDirectory _home = new();
    private readonly TestAuthority _authority = new();
    private readonly int _port = LoopbackPorts.Free();

    private string Configuration => _home.File("zoo.cfg");

    private string[] WithTls => ["--client-configuration", _home.File("client.cfg")];

    public void Dispose()
    {
        _home.Dispose();
        _authority.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_tools_find_the_port_and_never_take_it_for_closed(bool isInLine)
    {
        Configure(isInLine);
        var plain = new QuollShell($"{Host}:{_port}");
        (await ScriptAsync("start")).Success();
        try
        {
            await Deadline.UntilAsync(TimeSpan.FromMinutes(1), "the server leads", async () =>
                (await ScriptAsync("status")).Output.EndsWith("Client SSL: true.\nMode: leader\n", StringComparison.Ordinal));

            // The tools may find faults of this machine, such as a slow disk.
            var findings = (await RunAsync(["doctor", Configuration, "-o", "json", .. WithTls])).Output.Trim().Split('\n')
                .Select(line => JsonElement.Parse(line).GetProperty("what").GetString()!).ToList();
            Assert.DoesNotContain(findings, what => what.Contains($"127.0.0.1:{_port}", StringComparison.Ordinal));
            Assert.Contains("--client-configuration", string.Concat((await plain.RunAsync("status")).Printed), StringComparison.Ordinal);
            await plain.DoAsync("health");
            Assert.Equal(1, (await plain.RunAsync("health", "--ready")).Code);
            (await RunAsync(["health", PatientQuestions.Option, "--server", plain.Address, .. WithTls])).Success();

            (await RunAsync(["backup", _home.File("backup"), "--data", Configuration, .. WithTls])).Success();
            var restore = await RunAsync(["restore", _home.File("backup"), "--to", _home.File("restored")]);
            Assert.NotEqual(0, restore.ExitCode);
            Assert.Contains($"{Host}:{_port} might still serve clients", restore.Errors, StringComparison.Ordinal);
        }
        finally
        {
            (await ScriptAsync("stop")).Success();
        }
    }

    [Fact]
    public async Task A_proxy_that_only_hangs_up_is_not_healthy()
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();

        var health = new QuollShell($"{proxy.LocalEndpoint}").RunAsync("health");
        for (var attempt = 0; attempt < 2; attempt++)
        {
            using var connection = await proxy.AcceptSocketAsync().WaitAsync(TimeSpan.FromMinutes(1));
            await connection.ReceiveAsync(new byte[4096]);
        }

        Assert.Equal(1, (await health).Code);
    }

    [Fact]
    public async Task Server_and_shell_work_for_a_user_without_a_name_and_a_home()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root can become another user");
        string[] withTestFiles =
            ["--securebits=+no_setuid_fixup", "--inh-caps=+dac_override", "--ambient-caps=+dac_override"];
        string[] asNobody = ["--reuid=54321", .. withTestFiles, "env", "--unset=HOME", ServerCommand.QuollProgram];
        Configure(isInLine: true);
        using var server = ClientProgram.Start("setpriv", [.. asNobody, "serve", Configuration]);

        var shell = await PackagingScript.RunAsync(
            new("setpriv", [.. asNobody, "ls", "/", "--timeout", "60s", "--server", $"{Host}:{_port}", .. WithTls]));

        Assert.True(shell.Output.Contains("zookeeper", StringComparison.Ordinal), $"{shell.Errors}{server}");
    }

    private static Task<PackagingScript> RunAsync(string[] command) => PackagingScript.RunAsync(new(ServerCommand.QuollProgram, command));

    private Task<PackagingScript> ScriptAsync(string verb) => PackagingScript.RunAsync("bin/zkServer.sh", _home.Path, [verb]);

    private void Configure(bool isInLine)
    {
        var data = Directory.CreateDirectory(_home.File("data")).FullName;
        var line = $"server.1={Host}:{LoopbackPorts.Free()}:{LoopbackPorts.Free()}";
        string[] stores = [$"ssl.keyStore.location={_authority.Issue("CN=both", [Host])}", $"ssl.trustStore.location={_authority.Trust}"];
        string[] port = isInLine ? [$"{line};;{Host}:{_port}"] : [line, $"secureClientPort={_port}", $"secureClientPortAddress={Host}"];
        File.WriteAllText(Path.Combine(data, "myid"), "1");
        File.WriteAllLines(
            Configuration,
            [$"dataDir={data}", "initLimit=20", "syncLimit=10", "standaloneEnabled=false", "admin.enableServer=false", .. port, .. stores]);
        File.WriteAllLines(_home.File("client.cfg"), ["client.secure=true", .. stores]);
        File.WriteAllText(_home.File("java.env"), $"CLIENT_JVMFLAGS='{string.Join(' ', stores.Select(key => $"-Dzookeeper.{key}"))}'");
    }
}
