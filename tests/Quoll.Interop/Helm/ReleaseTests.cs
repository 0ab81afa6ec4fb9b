using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Packages;
using Quoll.Interop.Security;

namespace Quoll.Interop.Helm;

/// <summary>Runs the pods of the chart on the project's image.</summary>
public sealed class ReleaseTests(ImageRoot image)
{
    private static readonly string[] Backups = ["backup.enabled=true", "backup.existingClaim=backups"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_release_grows_restarts_shrinks_and_is_saved_under_load(bool hasTls)
    {
        string[] tls = hasTls ? ["tls.enabled=true", "tls.issuerRef.name=ca"] : [];
        using var release = new Release(image, [.. Backups, .. tls]);
        using var authority = new TestAuthority();
        var options = new ZooKeeperClientOptions
        {
            ConnectionString = string.Join(
                ',', Enumerable.Range(0, 3).Select(pod => $"{release.AddressOf(pod)}:{(hasTls ? 2281 : 2181)}")),
            Tls = hasTls ? Issue(release, await release.RenderAsync(), authority) : null,
        };
        await release.DeployAsync();
        await using var client = await ZooKeeperClient.ConnectAsync(options);
        await client.CreateAsync("/session", "", Protocol.CreateMode.Ephemeral);
        using var writes = ClientLoad.Creating(client);
        await AssertKeptAsync(release, writes);
        await release.RunBackupPodAsync();

        var first = release.Pods[0];
        await DeployAsync(5);
        Assert.Same(first, release.Pods[0]);
        await DeployAsync(5, "config.snapCount=500");
        Assert.NotSame(first, release.Pods[0]);

        // The leader is among the servers that leave, and has only an observer's line in the file of an emptied pod.
        await RunAsync(release.Pods[0], "quoll leader 5 --auth digest:super:$(cat /secret/super-password)");
        await EmptyAsync(release, 1, 3);
        await release.UntilReadyAsync();
        await DeployAsync(3, "config.snapCount=500");

        // The removed servers return with their old volumes.
        await DeployAsync(5, "config.snapCount=500");
        await RunAsync(release.Pods[0], "quoll create /last saved");
        await release.RunBackupPodAsync();
        await release.RunBackupPodAsync("quoll", "backup", "verify", "/backups/zk-quoll");
        var saved = await release.RunBackupPodAsync("quoll", "get", "/last", "--data", "/backups/zk-quoll");
        Assert.Contains("saved", saved.Split('\n'));

        async Task DeployAsync(int replicas, params string[] more)
        {
            await release.DeployAsync([$"replicas={replicas}", .. more]);
            await AssertKeptAsync(release, writes);
            await AssertVotersAsync(release, replicas);
        }
    }

    [Fact]
    public async Task Neither_new_pods_nor_emptied_ones_are_a_quorum_while_the_data_is_away()
    {
        using var release = new Release(image);
        await release.DeployAsync();
        await RunAsync(release.Pods[0], "quoll create /kept yes");
        await release.DeleteAsync(0, 1, 2);
        Directory.Delete(release.ClaimOf(1), recursive: true);
        Directory.Delete(release.ClaimOf(2), recursive: true);
        await release.ApplyAsync(await release.RenderAsync("replicas=7"));
        release.Start(1);
        release.Start(2);
        foreach (var pod in release.Pods.Values)
        {
            await pod.UntilPassesAsync("startup");
            Assert.True(await pod.PassesAsync("liveness"));
        }

        Assert.Equal(6, (await release.Pods[1].ExecAsync("quoll", "ls", "/", "--timeout", "4s")).ExitCode);
        foreach (var pod in release.Pods.Values)
            Assert.False(await pod.PassesAsync("readiness"));

        await release.Start(0).UntilPassesAsync("startup");
        await RunAsync(release.Pods[1], "touch /data/initialize");
        await release.DeleteAsync(1);
        release.Start(1);
        await release.DeployAsync("replicas=7");
        await AssertVotersAsync(release, 7);
        Assert.Equal("yes", await RunAsync(release.Pods[6], "quoll get /kept"));
    }

    [Fact]
    public async Task Other_pods_reach_the_metrics_but_neither_the_admin_server_nor_reconfig()
    {
        using var release = new Release(image, "replicas=5", "metrics.enabled=true");
        await release.DeployAsync();
        var (pod, other) = (release.Pods[0], release.AddressOf(1));

        await AssertVotersAsync(release, 5);
        await RunAsync(pod, $"curl --silent {other}:7000/metrics | grep znode_count");
        Assert.Equal(7, (await pod.ExecAsync("curl", $"{other}:8080/commands")).ExitCode);
        Assert.Equal(1, (await pod.ExecAsync("quoll", "reconfig", "-remove", "3")).ExitCode);
        await RunAsync(pod, "quoll status");
    }

    private static async Task<string> RunAsync(Pod pod, string line) =>
        (await pod.ExecAsync("sh", "-c", line)).Success().Trim();

    private static async Task EmptyAsync(Release release, params int[] ordinals)
    {
        await release.DeleteAsync(ordinals);
        foreach (var ordinal in ordinals)
        {
            Directory.Delete(release.ClaimOf(ordinal), recursive: true);
            release.Start(ordinal);
        }
    }

    private static async Task AssertVotersAsync(Release release, int count)
    {
        var roles = await RunAsync(
            release.Pods[0], "quoll sync / > /dev/null && quoll config | grep -o -e participant -e observer");
        Assert.Equal(Enumerable.Repeat("participant", count), roles.Split('\n'));
    }

    // Writes the secret that the chart's Certificate asks for. Returns the options of a client of the Service.
    private static Func<SslClientAuthenticationOptions> Issue(Release release, Manifests chart, TestAuthority authority)
    {
        var wanted = chart.One("Certificate")["spec"]!;
        var pem = File.ReadAllText(authority.Issue($"CN={wanted["commonName"]}", wanted.Texts("dnsNames")));
        using var issued = X509Certificate2.CreateFromPem(pem, pem);
        using var key = issued.GetECDsaPrivateKey()!;
        release.SetSecret(wanted.Text("secretName"), "tls.key", key.ExportECPrivateKeyPem());
        release.SetSecret(wanted.Text("secretName"), "tls.crt", issued.ExportCertificatePem());
        release.SetSecret(wanted.Text("secretName"), "ca.crt", File.ReadAllText(authority.Trust));
        var client = authority.Issue("CN=app", []);
        return () => new SslClientAuthenticationOptions
        {
            TargetHost = "zk-quoll.shop.svc",
            ClientCertificates = [X509Certificate2.CreateFromPemFile(client)],
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile(authority.Trust) },
            },
        };
    }

    // Each server must have all confirmed writes, and the client's first session.
    private static async Task AssertKeptAsync(Release release, ClientLoad writes)
    {
        await writes.AssertGoesOnAsync();
        foreach (var pod in release.Pods.Values)
        {
            await writes.History.AssertExplainsNamesAsync(async () =>
            {
                var listed = (await pod.ExecAsync("sh", "-c", "quoll sync / && quoll ls /")).Success();
                var names = listed.Split('[', ']', ',', ' ', '\n');
                Assert.Contains("session", names);
                return names.Where(name => name is ['n', >= '0' and <= '9', ..]);
            });
        }
    }
}
