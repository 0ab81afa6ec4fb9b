using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Security;

/// <summary>Servers that log in to each other by Kerberos. All have the same host, and so the same name.</summary>
public sealed class KerberosEnsembleTests(TestRealm realm) : IClassFixture<TestRealm>
{
    private const string Member = "zkquorum/127.0.0.1";

    [Fact]
    public async Task Servers_of_both_kinds_log_in_to_each_other()
    {
        var settings = Settings(Member);
        await using var ensemble = await EnsembleRun.StartAsync(new EnsemblePlan(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Apache)
        {
            Settings = settings,
            Environment = _ => new Dictionary<string, string>(realm.Environment)
            {
                ["JAVA_TOOL_OPTIONS"] = $"{realm.JavaFlag} -D{settings[0]}",
            },
            Leader = 3,
        });
        await ensemble.ExplainAsync(async () =>
        {
            await ensemble.MakeLeadAsync(ensemble.Servers[2]);
            await ensemble.MakeLeadAsync(ensemble.Servers[1]);
        });
    }

    [Theory]
    [InlineData("zkquorum/10.1.2.3")]
    [InlineData("alice")]
    public async Task A_ticket_of_another_host_or_without_a_host_is_refused(string principal)
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3, Settings(Member)) with
        {
            Environment = _ => realm.Environment,
        });
        await ensemble.ExplainAsync(async () =>
        {
            var third = ensemble.Servers[2];
            await third.StopAsync();
            ensemble.Configure(third, Settings(principal));
            third.Begin();
            await third.UntilSaidAsync("it refused this server's login by Kerberos");
            await ensemble.Servers[0].UntilSaidAsync(
                $"{principal}@{TestRealm.Name} does not match a host of the ensemble configuration");
            await ensemble.AgreeAsync([ensemble.Servers[0], ensemble.Servers[1]]);
        });
    }

    [Fact]
    [Keys("kerberos.canonicalizeHostNames")]
    public async Task Servers_whose_lines_have_aliases_log_in_by_their_canonical_names()
    {
        const string Canonical = "zkquorum/localhost";
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Of(2, [.. Settings(Canonical, Canonical), "kerberos.canonicalizeHostNames=true"]) with
            {
                Environment = _ => realm.Environment,
            });

        await ensemble.AgreeAsync();
        Assert.DoesNotContain("trial login", ensemble.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Keys("quorum.auth.kerberos.servicePrincipal")]
    public async Task A_server_does_not_start_if_the_key_server_does_not_know_the_service_of_the_ensemble()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Of(2) with { Environment = _ => realm.Environment });
        var server = ensemble.Servers[1];
        await server.StopAsync();

        ensemble.Configure(server, [.. Settings(Member)[..^1], "quorum.auth.kerberos.servicePrincipal=zkquorum/unknown"]);
        server.Begin();

        await server.UntilSaidAsync($"no server could log in: Server zkquorum/unknown@{TestRealm.Name} not found");
        Assert.Equal(2, await server.EndAsync());
    }

    /// <summary>The settings of a server that has the keys of a service, and logs in as <paramref name="learner"/>.</summary>
    private string[] Settings(string learner, string service = Member)
    {
        var file = realm.Write(
            $"{Guid.NewGuid()}.jaas", $"QuorumServer {{ {realm.ModuleOf(service)} }}; QuorumLearner {{ {realm.ModuleOf(learner)} }};");
        return
        [
            $"java.security.auth.login.config={file}", "quorum.auth.enableSasl=true", "quorum.auth.learnerRequireSasl=true",
            "quorum.auth.serverRequireSasl=true", "quorum.auth.kerberos.servicePrincipal=zkquorum/_HOST",
        ];
    }
}
