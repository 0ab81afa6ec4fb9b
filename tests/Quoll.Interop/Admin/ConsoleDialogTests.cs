using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Admin;

/// <summary>The console's dialogs and its editor. The scenes are in its <c>test/dialogs.ts</c>.</summary>
[Trait("server", "Quoll")]
public sealed class ConsoleDialogTests(ConsoleCopy copy)
{
    private readonly ConsoleScenes _scenes = new(copy, "dialogs");

    [Fact]
    public Task A_znode_gets_the_acl_that_its_user_has_seen_and_chosen() =>
        _scenes.PlayAsync("closed-import", "closed-meanwhile", "selected-scheme", "named-schemes");

    [Fact]
    public Task An_import_does_what_its_plan_says() =>
        _scenes.PlayAsync("missing-parents", "hopeless-import", "destination", "import-choices");

    [Fact]
    public Task An_import_publishes_nothing_unannounced() =>
        _scenes.PlayAsync("stricter-acl", "repeated-import", "opened-meanwhile");

    [Fact]
    public Task A_failed_change_names_its_cause_and_keeps_the_input() =>
        _scenes.PlayAsync("large-value", "lost-answer", "editing-ends", "signed-out");

    [Fact]
    public async Task A_change_while_the_quorum_is_being_lost_names_the_quorum()
    {
        using var browser = await _scenes.StartBrowserAsync();
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3) with
        {
            NamesClientPorts = true,
            OwnSettings = number => number == 1 ? _scenes.Settings : [],
        });
        await ensemble.LeaderAsync();
        await ConsoleScenes.PlayAsync(browser, "before-loss");

        // Unlike a kill, this closes no connection, so the first server still accepts the request.
        foreach (var server in ensemble.Servers.Where(server => ensemble.NumberOf(server) != 1))
            server.Suspend();
        await ConsoleScenes.PlayAsync(browser, "during-loss");
        await browser.FinishAsync();
    }

    [Fact]
    public async Task A_sasl_user_signs_in_and_edits()
    {
        using var home = new TempDirectory();
        var jaas = home.File("jaas.conf");
        await File.WriteAllTextAsync(
            jaas, "Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob=\"bobsecret\"; };");
        using var browser = await _scenes.StartBrowserAsync();
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll,
        [
            .. _scenes.Settings, $"java.security.auth.login.config={jaas}", "sessionRequireClientSASLAuth=true",
            "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
        ]);
        await using var bob = await ZooKeeperClient.ConnectAsync(new ZooKeeperClientOptions
        {
            ConnectionString = server.Address,
            Credentials = [Credential.Sasl("bob", "bobsecret")],
        });
        await bob.CreateAsync("/app", "for bob"u8.ToArray(), new CreateOptions { Acl = AclEntry.Creator });

        await ConsoleScenes.PlayAsync(browser, "sasl");

        AclEntry[] expected =
            [new(Protocol.Permissions.All, "sasl", "bob"), new(Protocol.Permissions.Read, "sasl", "carl")];
        Assert.Equal(expected, (await bob.GetAclAsync("/app/child")).Entries);
        await browser.FinishAsync();
    }
}
