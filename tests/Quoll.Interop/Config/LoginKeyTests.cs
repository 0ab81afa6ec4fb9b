using System.Security.Cryptography;
using System.Text.Json;
using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Serve;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using static Quoll.Interop.Config.Observations;

namespace Quoll.Interop.Config;

/// <summary>The keys that decide who gets in, and as whom.</summary>
[Trait("server", "Quoll")]
public sealed class LoginKeyTests : IDisposable
{
    private const string Module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
    private readonly TempDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    [Keys("sasl.serverconfig", "superUser", "SASLAuthenticationProvider.superPassword")]
    public async Task The_users_are_those_of_the_named_section_and_the_super_users_are_as_configured()
    {
        await using var server = await StartAsync(
            Jaas($$"""Server { {{Module}} user_eve="e"; }; Own { {{Module}} user_bob="b" user_super="old"; };"""),
            "sasl.serverconfig=Own", "superUser=bob", "SASLAuthenticationProvider.superPassword=new",
            "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider");

        Assert.Contains(new Identity("super", ""), await WhoAmIAsync(server, Credential.Sasl("bob", "b")));
        Assert.Contains(new Identity("sasl", "super"), await WhoAmIAsync(server, Credential.Sasl("super", "new")));
        await Assert.ThrowsAsync<NoAuthException>(() => WhoAmIAsync(server, Credential.Sasl("super", "old")));
        await Assert.ThrowsAsync<NoAuthException>(() => WhoAmIAsync(server, Credential.Sasl("eve", "e")));
    }

    [Fact]
    [Keys("allowSaslFailedClients")]
    public async Task A_client_whose_login_failed_may_stay()
    {
        await using var server = await StartAsync(Jaas($$"""Server { {{Module}} user_bob="b"; };"""), "allowSaslFailedClients=true");
        using var client = await RawClient.OpenAsync(server.Port);
        await client.CallAsync(new Ask(OpCode.Sasl, new Bytes().Buffer([])));

        await client.DoAsync(new Ask(OpCode.Sasl, new Bytes().String("username=\"bob\"")));

        await server.UntilSaidAsync("failed to log in by sasl");
        Assert.True(await client.ExistsAsync("/"));
    }

    [Fact]
    [Keys("fips-mode")]
    public async Task A_server_in_FIPS_mode_does_not_start_with_users_of_DIGEST_MD5()
    {
        await using var server = ServerProcess.Create(ServerKind.Quoll);
        server.Configure([Jaas($$"""Server { {{Module}} user_bob="b"; };"""), "fips-mode=true"]);

        var run = await QuollRun.OfAsync(server.ConfigFile);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("DIGEST-MD5 is not allowed", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Keys("quorum.auth.server.saslLoginContext", "quorum.auth.learner.saslLoginContext")]
    public async Task Servers_log_in_to_each_other_by_the_named_sections()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(
            2, Jaas($$"""Others { {{Module}} user_zk="z"; }; Self { {{Module}} username="zk" password="z"; };"""),
            "quorum.auth.enableSasl=true", "quorum.auth.learnerRequireSasl=true", "quorum.auth.serverRequireSasl=true",
            "quorum.auth.server.saslLoginContext=Others", "quorum.auth.learner.saslLoginContext=Self"));

        await (await ensemble.LeaderAsync()).UntilSaidAsync("is in sync");
    }

    [Fact]
    [Keys("DigestAuthenticationProvider.digestAlg", "DigestAuthenticationProvider.superDigest")]
    public async Task Digests_are_made_with_the_chosen_algorithm_and_one_is_that_of_the_super_user()
    {
        var digest = $"root:{Convert.ToBase64String(SHA256.HashData("root:secret"u8))}";
        await using var server = await StartAsync(
            "DigestAuthenticationProvider.digestAlg=SHA-256", $"DigestAuthenticationProvider.superDigest={digest}");

        Assert.Contains(new Identity("super", ""), await WhoAmIAsync(server, Credential.Digest("root", "secret")));
        Assert.DoesNotContain(new Identity("super", ""), await WhoAmIAsync(server, Credential.Digest("root", "wrong")));
    }

    [Fact]
    [Keys("DigestAuthenticationProvider.enabled")]
    public async Task The_scheme_digest_can_be_turned_off()
    {
        await using var server = await StartAsync("DigestAuthenticationProvider.enabled=false");
        using var client = await RawClient.OpenAsync(server.Port);

        Assert.Equal(ErrorCode.AuthFailed, await LogInAsync(client, $"super:{ServerProcess.SuperPassword}"));
    }

    [Fact]
    [Keys("enforce.auth.enabled", "enforce.auth.schemes")]
    public async Task Only_clients_with_an_identity_of_the_demanded_scheme_are_served()
    {
        await using var server = await StartAsync("enforce.auth.enabled=true", "enforce.auth.schemes=digest");
        using var stranger = await RawClient.OpenAsync(server.Port);
        using var ann = await RawClient.OpenAsync(server.Port);
        await LogInAsync(ann, "ann:secret");

        Assert.Equal(ErrorCode.SessionClosedRequireSaslAuth, (await stranger.GetAsync("/")).Error);
        Assert.Equal(ErrorCode.Ok, (await ann.GetAsync("/")).Error);
    }

    [Fact]
    [Keys("sessionSecretFile", "sessionSecretUse")]
    public async Task A_password_that_was_made_without_the_secret_is_accepted_until_the_secret_is_required()
    {
        await File.WriteAllLinesAsync(_files.File("secret"), ["at least sixteen characters"]);
        string[] settings = [.. LastingSessions, $"sessionSecretFile={_files.File("secret")}"];
        await using var server = await StartAsync(LastingSessions);
        using var old = await RawClient.OpenAsync(server.Port);

        await RestartAsync(server, [.. settings, "sessionSecretUse=give"]);
        using var given = await RawClient.OpenAsync(server.Port, resumes: old);
        Assert.Equal(old.SessionId, given.SessionId);

        await RestartAsync(server, settings);
        using var refused = await RawClient.OpenAsync(server.Port, resumes: old);
        using var resumed = await RawClient.OpenAsync(server.Port, resumes: given);
        Assert.Equal((0, old.SessionId), (refused.SessionId, resumed.SessionId));
    }

    [Fact]
    [Keys("audit.format")]
    public async Task The_audit_log_can_be_JSON()
    {
        await using var server = await StartAsync("audit.enable=true", "audit.format=json");
        using var client = await RawClient.OpenAsync(server.Port);
        await client.CreateAsync("/audited", []);
        await server.StopAsync();

        var records = File.ReadLines(Path.Combine(server.DataDirectory, "audit.log")).Select(line => JsonElement.Parse(line));

        Assert.Contains(records, record => record.TryGetProperty("znode", out var path) && path.GetString() == "/audited");
    }

    private static async Task<Identity[]> WhoAmIAsync(ServerProcess server, Credential credential)
    {
        await using var client = await ZooKeeperClient.ConnectAsync(
            new ZooKeeperClientOptions { ConnectionString = server.Address, Credentials = [credential] });
        return [.. await client.WhoAmIAsync()];
    }

    /// <summary>Writes the JAAS file, and returns the setting that names it.</summary>
    private string Jaas(string text)
    {
        File.WriteAllText(_files.File("jaas.conf"), text);
        return $"java.security.auth.login.config={_files.File("jaas.conf")}";
    }
}
