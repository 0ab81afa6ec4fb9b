using System.Net.Sockets;
using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Shell;

/// <summary>Commands tell a dead server from one that is late, and from one that refuses their certificate.</summary>
[Trait("server", "Quoll")]
public sealed class LateOrDeadTests : IDisposable
{
    private const string Question = "might still serve clients";
    private readonly TempDirectory _files = new();

    private string Backups => _files.File("backups");

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("TLSv1.2")]
    [InlineData("TLSv1.3")]
    public async Task A_server_that_refuses_the_certificate_is_alive(string version)
    {
        using TestAuthority ours = new("ours"), other = new("other");
        var port = LoopbackPorts.Free();
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, $"secureClientPort={port}", "secureClientPortAddress=127.0.0.1",
            $"ssl.keyStore.location={ours.Issue("CN=server", ["localhost"])}", $"ssl.trustStore.location={ours.Trust}",
            $"ssl.enabledProtocols={version}");
        var shell = new QuollShell($"localhost:{port}");
        string[] trusted = With(ours, "trusted"), refused = With(other, "refused");
        await shell.DoAsync(["backup", Backups, "--data", server.ConfigFile, "--server", shell.Address, .. trusted]);

        await AssertSaysAsync(shell, ["health", .. refused], 0, "refused this client's certificate");
        await AssertSaysAsync(shell, ["health", "--ready", .. refused], 1, "refused this client's certificate");
        await AssertSaysAsync(shell, ["status", .. refused], 1, "refused this client's certificate");
        var report = await AssertSaysAsync(shell, ["doctor", .. refused], 1, "refused this client's certificate");
        Assert.DoesNotContain("start it", report, StringComparison.Ordinal);
        await AssertSaysAsync(shell, ["restore", Backups, "--to", _files.File("new"), .. refused], 2, Question);

        string[] With(TestAuthority issuer, string name)
        {
            File.WriteAllLines(_files.File(name), [
                "zookeeper.client.secure=true", $"zookeeper.ssl.keyStore.location={issuer.Issue($"CN={name}", [])}",
                $"zookeeper.ssl.trustStore.location={ours.Trust}"]);
            return ["--client-configuration", _files.File(name)];
        }
    }

    [Fact]
    public async Task The_client_says_that_its_certificate_was_refused()
    {
        using TestAuthority ours = new("ours"), other = new("other");
        var port = LoopbackPorts.Free();
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, $"secureClientPort={port}", "secureClientPortAddress=127.0.0.1",
            $"ssl.keyStore.location={ours.Issue("CN=server", ["localhost"])}", $"ssl.trustStore.location={ours.Trust}");
        await using var client = new ZooKeeperClient(new ZooKeeperClientOptions
        {
            ConnectionString = $"localhost:{port}",
            RequestTimeout = TimeSpan.FromMilliseconds(200),
            Tls = ours.Trusted(other.Issue("CN=shop", [])),
        });

        await Deadline.UntilAsync(TimeSpan.FromMinutes(1), "an attempt is refused", async () =>
        {
            var failure = await Assert.ThrowsAsync<RequestTimeoutException>(async () => await client.ExistsAsync("/"));
            Assert.DoesNotContain("inner exception", failure.Message, StringComparison.Ordinal);
            return failure.Message.Contains("the server has refused the TLS connection", StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task A_frozen_server_is_late_and_the_option_sets_how_long_a_command_waits()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        var shell = new QuollShell(server.Address);
        await shell.DoAsync("backup", Backups, "--data", server.ConfigFile);

        server.Suspend();

        // The limit includes the time in which a command connects.
        const string Limit = "12500ms", Late = "it accepted the connection, but timed out after 12.5 s";
        await Task.WhenAll(
            AssertSaysAsync(shell, ["health", "--timeout", Limit], 1, Late),
            AssertSaysAsync(shell, ["status"], 1, "it accepted the connection, but timed out after 10 s"),
            AssertSaysAsync(shell, ["status", "--timeout", Limit], 1, Late),
            AssertSaysAsync(shell, ["doctor", "--timeout", Limit], 1, Late),
            AssertSaysAsync(shell, ["doctor", "--timeout", Limit, "-o", "json"], 1, "\"late-answer\""),
            AssertSaysAsync(shell, ["restore", Backups, "--to", _files.File("new"), "--timeout", Limit], 2, Question));

        server.Kill();

        await AssertSaysAsync(shell, ["doctor", "-o", "json"], 1, "\"no-answer\"");
        await shell.DoAsync("restore", Backups, "--to", _files.File("new"));
    }

    [Fact]
    public async Task A_member_that_serves_is_not_emptied_unasked()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3));
        var first = ensemble.Servers[0];
        var shell = new QuollShell(first.Address);
        await shell.DoAsync("create", "/a");
        string[] rejoin = ["rejoin", first.ConfigFile, "--from", "3"];

        await AssertSaysAsync(shell, rejoin, 2, "serves the ensemble's data");
        await AssertSaysAsync(shell, [.. rejoin, "--yes", "--server", ensemble.Servers[1].Address], 2, "that machine");
        Assert.Empty(Directory.GetDirectories(first.VersionDirectory));

        await shell.DoAsync([.. rejoin, "--yes"]);
        Assert.Single(Directory.GetDirectories(first.VersionDirectory));
    }

    [Fact]
    public async Task A_restore_finds_members_by_their_election_ports_also_if_they_run_on_restored_data()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3));
        var first = ensemble.Servers[0];
        var shell = new QuollShell(first.Address);
        await shell.DoAsync("create", "/a");
        await shell.DoAsync("backup", Backups, "--data", first.ConfigFile);
        await Task.WhenAll(ensemble.Servers.Select(server => server.StopAsync()));
        await RestoreBehindProxyAsync(shell, new TcpListener(ensemble.ElectionPort(first)));
        foreach (var member in ensemble.Servers)
        {
            Directory.Delete(member.VersionDirectory, recursive: true);
            Directory.CreateDirectory(member.VersionDirectory);
            foreach (var file in Directory.GetFiles(_files.File("restored/version-2")))
                File.Copy(file, Path.Combine(member.VersionDirectory, Path.GetFileName(file)));
            member.Begin();
        }

        await ensemble.AgreeAsync();
        await shell.DoAsync("create", "/b");
        await shell.DoAsync("backup", Backups, "--data", first.ConfigFile);
        await first.StopAsync();

        await AssertSaysAsync(shell, ["restore", Backups, "--to", _files.File("again")], 2, Question);
    }

    private static async Task<string> AssertSaysAsync(QuollShell shell, string[] command, int code, string text)
    {
        var (actual, printed) = await shell.RunAsync(command);
        var output = string.Join('\n', printed);
        Assert.True(actual == code && output.Contains(text, StringComparison.Ordinal), $"{actual}\n{output}");
        return output;
    }

    // A proxy without a server accepts a connection, and closes it. Its thread does not wait for the test's pool.
    private async Task RestoreBehindProxyAsync(QuollShell shell, TcpListener proxy)
    {
        using var listener = proxy;
        listener.Start();
        var closed = Task.Factory.StartNew(
            () => listener.AcceptSocket().Dispose(), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await shell.DoAsync("restore", Backups, "--to", _files.File("restored"));
        await closed.WaitAsync(TimeSpan.FromMinutes(1));
    }
}
