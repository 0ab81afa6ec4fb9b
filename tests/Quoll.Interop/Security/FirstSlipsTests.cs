using System.Net.Security;
using System.Security.Authentication;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quoll.Client;
using Quoll.Interop.Admin;
using Quoll.Interop.Clients;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Recipes;

namespace Quoll.Interop.Security;

/// <summary>Programs and the shell name the usual mistakes on the ensemble of <c>quoll init</c>.</summary>
[Trait("server", "Quoll")]
public sealed class FirstSlipsTests : IAsyncDisposable
{
    private const string Wait = PatientQuestions.Option;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly InitEnsemble _ensemble = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Ca => $"{_ensemble.FolderOf("app")}/ca.pem";

    private string Key => $"{_ensemble.FolderOf("app")}/client.pem";

    public ValueTask DisposeAsync() => _ensemble.DisposeAsync();

    [Fact]
    public async Task A_client_names_missing_TLS_a_missing_certificate_and_a_missing_root()
    {
        await _ensemble.StartAsync("app", InitEnsemble.Patient);
        var options = new ZooKeeperClientOptions { ConnectionString = _ensemble.Addresses };
        var onlyCa = ZooKeeperClientOptions.TlsFromPemFiles(Ca);

        await UntilUnhealthyAsync(options, "its port may need TLS");
        await UntilUnhealthyAsync(options with { Tls = onlyCa }, "has presented no certificate");
        await UntilUnhealthyAsync(
            options with { Tls = () => WithVersion12(onlyCa()) }, "has presented no certificate");

        await using var client = await ZooKeeperClient.ConnectAsync(
            options with { Tls = ZooKeeperClientOptions.TlsFromPemFiles(Ca, Key) }, Stop);
        var top = await Assert.ThrowsAsync<NoAuthException>(async () =>
            await new DistributedLock(client, "/locks/order").AcquireAsync(Stop));
        Assert.Contains("add it to the connection string, as in zk1:2281/app", top.Message, StringComparison.Ordinal);
        var deeper = await Assert.ThrowsAsync<NoAuthException>(async () => await client.CreateAsync("/zookeeper/x"));
        Assert.DoesNotContain("connection string", deeper.Message, StringComparison.Ordinal);

        static SslClientAuthenticationOptions WithVersion12(SslClientAuthenticationOptions tls)
        {
            tls.EnabledSslProtocols = SslProtocols.Tls12;
            return tls;
        }
    }

    [Fact]
    public async Task The_files_are_read_for_each_connection_and_a_bad_one_is_named()
    {
        await _ensemble.StartAsync("app", InitEnsemble.Patient);
        using var files = new TempDirectory();
        var (own, admin) = (files.File("client.pem"), $"{_ensemble.FolderOf("admin")}/client.pem");
        (string, string, string)[] slips =
            [(own, Key, own), (Ca, own, own), (Ca, Ca, Ca), (Ca, files.Path, files.Path)];
        foreach (var (ca, key, named) in slips)
        {
            var refusal = Assert.Throws<ArgumentException>(() => ZooKeeperClientOptions.TlsFromPemFiles(ca, key));
            Assert.Contains(named, refusal.Message, StringComparison.Ordinal);
        }

        File.Copy(Key, own);
        var options = new ZooKeeperClientOptions
        {
            ConnectionString = _ensemble.Addresses,
            Tls = ZooKeeperClientOptions.TlsFromPemFiles(Ca, own),
        };
        await using var client = await ZooKeeperClient.ConnectAsync(options, Stop);
        await Assert.ThrowsAsync<NoAuthException>(async () => await client.CreateAsync("/first"));

        File.Copy(admin, own, overwrite: true);
        var first = client.State.Server;
        _ensemble.Servers.Single(server => server.Address == first).Kill();
        await Deadline.UntilAsync(Patience, "another server", () =>
            Task.FromResult(client.State is { State: ConnectionState.Connected } state && state.Server != first));

        await Deadline.RetryAsync(Patience, "the admin's write", async () => $"{await client.PutAsync("/second", "")}");
    }

    [Fact]
    public async Task A_provider_names_its_last_error_and_a_missing_root()
    {
        await _ensemble.StartAsync("app", InitEnsemble.Patient);
        using var log = new ClientLog();

        Load(_ensemble.Addresses, hasTls: true, TimeSpan.FromMinutes(1));
        Assert.True(log.Has("No settings were loaded from /config"), string.Join('\n', log.Lines));
        log.Lines.Clear();
        Load($"{_ensemble.Addresses}/app", hasTls: true, TimeSpan.FromMinutes(1));
        Assert.False(log.Has("No settings were loaded"));

        // On a slow machine, the first attempt may outlast a short timeout.
        for (var seconds = 1; !log.Lines.Any(line => Regex.IsMatch(line, "no server at.*need TLS")); seconds *= 2)
        {
            Assert.InRange(seconds, 1, 32);
            Load($"{_ensemble.Addresses}/app", hasTls: false, TimeSpan.FromSeconds(seconds));
        }

        void Load(string servers, bool hasTls, TimeSpan timeout)
        {
            using var configuration = new ConfigurationManager { ["environment"] = "Development" };
            configuration.AddZooKeeper("/config", options =>
            {
                (options.Optional, options.LoggerFactory, options.LoadTimeout) = (true, log, timeout);
                options.Client.ConnectionString = servers;
                if (hasTls)
                    (options.Client.Tls, options.Client.TlsCaFile, options.Client.TlsCertificateFile) = (true, Ca, Key);
            });
        }
    }

    [Fact]
    public async Task The_shell_advises_no_password_and_refuses_an_applications_quota()
    {
        await _ensemble.StartAsync("app", "enforceQuota=false", InitEnsemble.Patient);
        await _ensemble.RunAsAsync("admin", "quoll create /closed '' x509:CN=admin:cdrwa; quoll create /closed/x");
        await using var other = await ZooKeeperClient.ConnectAsync(_ensemble.OptionsOf("admin"), Stop);
        var leader = await _ensemble.LeaderAsync();
        string[] commands =
        [
            "create /x", "ls -R /", $"sessions {Wait}", "changes /app",
            $"sessions --end {other.Session!.Id} --yes {Wait}",
            $"leader {Array.FindIndex(_ensemble.Servers, server => server != leader) + 1} --yes {Wait}",
            $"setquota -N 3 / --server {_ensemble.Addresses}/app",
        ];

        foreach (var command in commands)
        {
            var printed = await _ensemble.RunAsAsync("app", $"! quoll {command}");
            Assert.DoesNotMatch("--auth|addauth|[pP]assword|superDigest", printed);
            Assert.Contains("--client-configuration", printed, StringComparison.Ordinal);
        }

        Assert.DoesNotMatch("--auth", await _ensemble.RunAsAsync("app", "quoll doctor || true"));
        var subtree = $"--server {_ensemble.Addresses}/app {Wait}";
        Assert.Empty(await _ensemble.RunAsAsync("admin", $"quoll setquota -n 3 / {subtree}"));
        Assert.Matches("enforceQuota=true", await _ensemble.RunAsAsync("admin", $"quoll setquota -N 3 / {subtree}"));
    }

    [Fact]
    public async Task An_application_neither_reads_a_secret_outside_its_chroot_nor_exceeds_its_quota()
    {
        await _ensemble.StartAsync("app", InitEnsemble.Patient);

        await _ensemble.RunAsAsync("admin", "quoll put /config/password secret; quoll setquota -N 1 /app");

        var refusal = await _ensemble.RunAsAsync("app", "quoll sync /; quoll ls /; ! quoll get /config/password");
        Assert.Contains("Insufficient permission", refusal, StringComparison.Ordinal);
        Assert.Matches("[Qq]uota", await _ensemble.RunAsAsync("app", "! quoll create /app/a"));
    }

    [Fact]
    public async Task The_servers_advise_a_password_if_their_superuser_has_one()
    {
        await _ensemble.StartAsync(
            "app", "DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4=");
        await using var other = await ZooKeeperClient.ConnectAsync(_ensemble.OptionsOf("admin"), Stop);

        foreach (var command in (string[])["sessions", $"sessions --end {other.Session!.Id} --yes"])
            Assert.Matches("--auth", await _ensemble.RunAsAsync("app", $"! quoll {command}"));
    }

    [Fact]
    public async Task The_admin_sees_the_users_and_a_script_gets_them_in_the_last_column()
    {
        await _ensemble.StartAsync("app", InitEnsemble.Patient);
        await using var client = await ZooKeeperClient.ConnectAsync(_ensemble.OptionsOf("app"), Stop);
        var admin = $"--server {_ensemble.Addresses} --client-configuration {_ensemble.FolderOf("admin")}/client.cfg";
        var quoll = ServerCommand.QuollProgram;

        var listed = JsonElement.Parse(await _ensemble.RunAsAsync("admin", $"quoll sessions -o json {Wait}"));
        Assert.Contains(listed.EnumerateArray(), each => each.Text("user") == "CN=app");
        var piped = await _ensemble.RunAsAsync(
            "admin", $"quoll sessions {Wait}; quoll top --count 1 {Wait}; quoll put /piped secret");
        Assert.Matches("(?m) CN=app$", piped);
        Assert.DoesNotMatch(@"CN=\S+ +\S|Warning", piped);
        await Deadline.UntilAsync(Patience, "the user of a busy path", async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 50).Select(async _ => await client.GetAsync("/app")));
            var top = JsonElement.Parse(await _ensemble.RunAsAsync("admin", $"quoll top --count 1 -o json {Wait}"));
            return top.GetProperty("load").List("rows").Exists(row => row.Text("user") == "CN=app");
        });

        using var terminal = new Terminal(160, 60, "/bin/sh");
        foreach (var (command, head) in new[] { ("sessions", " user "), ("top --count 1", " USER ") })
        {
            terminal.Type($"clear; {quoll} {command} {Wait} {admin}\n");
            await terminal.UntilContainsAsync(head);
            await terminal.UntilContainsAsync("CN=app");
        }
    }

    private static async Task UntilUnhealthyAsync(ZooKeeperClientOptions options, string reason)
    {
        var services = new ServiceCollection().AddLogging().AddZooKeeper(settings => settings.Adjust = _ => options);
        services.AddHealthChecks().AddZooKeeper();
        await using var provider = services.BuildServiceProvider();
        var said = "";
        await Deadline.UntilAsync(Patience, reason, async () =>
        {
            var report = await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync(Stop);
            said = $"{report.Status}: {report.Entries["zookeeper"].Description}";
            return said.StartsWith("Unhealthy", StringComparison.Ordinal) && said.Contains(reason);
        }, () => said);
    }
}
