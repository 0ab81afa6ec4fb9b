using System.Text.RegularExpressions;
using Quoll.Client;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Security;

/// <summary><c>quoll doctor</c> compares running servers with a copy of their folder from <c>quoll init</c>.</summary>
[Trait("server", "Quoll")]
public sealed class InitDoctorTests
{
    private const string Third = "copy/servers/127.0.7.3";
    private const string Doctor = $"quoll doctor {PatientQuestions.Option} "
        + "--client-configuration copy/clients/admin/client.cfg || echo has failed";

    [Fact]
    public async Task Each_change_that_has_not_reached_a_server_is_named()
    {
        await using var ensemble = new InitEnsemble();
        await ensemble.StartAsync("app", InitEnsemble.Patient);
        var third = $"warning  {ensemble.Servers[2].Address} differs from its folder. It runs with";
        (string Change, string[] Texts)[] rows =
        [
            (
                $"echo maxCnxns=7 >> {Third}/zoo.cfg; cp other/ca.pem copy/old-ca.pem; "
                + "touch -d '27 hours ago' copy/session-secret; rm copy/servers/127.0.7.1/server.pem",
                [
                    $"{third} maxCnxns=0 (folder: 7).", "--update, if that is not yet done. If", "is not finished",
                    "warning  No server has recorded a backup.", "was not compared with its folder",
                ]
            ),
            (
                $"quoll init copy --revoke app; cd {Third}; sed -i /^enforceQuota/d zoo.cfg; cp ../*.1/server.pem .; "
                + "printf '%s\\n' clientPort=7 DigestAuthenticationProvider.superDigest=a:b >> zoo.cfg; "
                + "cat ../../../other/ca.pem >> ca.pem; cd -",
                [
                    $"{third} no clientPort (folder: 7), ", "enforceQuota=true (folder: none)", "Then restart",
                    "superDigest (folder: set)", "no trust in the CA", "another certificate", "another list of revoked",
                ]
            ),
            (
                $"quoll init copy --renew; rm {Third}/earlier/*; echo damaged > {Third}/earlier/server.pem.1",
                [$"{third} a certificate that the folder has never had.", "quoll init --renew, install.sh --renew"]
            ),
            ("quoll init copy --set server.3=", ["runs, but is no member in", "another list of members (server.3)"]),
        ];
        await ensemble.RunAsync("quoll init other --servers zk1");

        foreach (var (change, texts) in rows)
        {
            var report = await DoctorAsync(ensemble, change);
            Assert.All(texts, text => Assert.Contains(text, report, StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task A_removed_CA_counts_until_a_restart_and_an_old_backup_until_the_next()
    {
        await using var ensemble = new InitEnsemble();
        await ensemble.StartAsync("app", InitEnsemble.Patient);
        var server = ensemble.Servers[2];
        var (cas, reload) = ($"{ensemble.FolderOf(server)}/ca.pem", $"quoll reload {server.ConfigFile}");
        string BackUp(string time) => $"date -u -d '{time}' +%FT%TZ > {server.DataDirectory}/quoll.backup";
        await ensemble.RunAsync(
            $"quoll init other --servers zk1; cat other/ca.pem >> {cas}; {reload}; cp prod/ca.pem {cas}; {reload}");

        var report = await DoctorAsync(ensemble, BackUp("73 hours ago"));

        Assert.Contains($"{server.Address} differs from its folder. It runs with trust in the removed CA", report);
        Assert.Contains($"The youngest backup, of {server.Address}, is 73 hours old.", report);

        // A setting from a Java flag is no difference from the folder, but one from the other members.
        await server.StopAsync();
        var script = Path.Combine(Path.GetDirectoryName(server.ConfigFile)!, "java.env");
        await ensemble.RunAsync($"echo SERVER_JVMFLAGS=-Djute.maxbuffer=2000000 > {script}");
        server.Begin();
        await ensemble.LeaderAsync();
        report = await DoctorAsync(ensemble, BackUp("1 hour ago"));
        Assert.DoesNotMatch(" CA|backup|folder", report);
        Assert.Contains($"differ in their settings: jute.maxbuffer=2000000 on {server.Address};", report);
    }

    [Fact]
    public async Task Clients_are_named_with_their_old_CA_and_their_missing_subtrees()
    {
        await using var ensemble = new InitEnsemble();
        await ensemble.StartAsync("app", InitEnsemble.Patient);
        await using var app = await ZooKeeperClient.ConnectAsync(ensemble.OptionsOf("app"));
        await ensemble.RunAsAsync("admin", "quoll create /closed");

        var report = await DoctorAsync(
            ensemble, "quoll init copy --clients closed,missing --set maxCnxns=7; quoll init copy --change-ca begin");

        Assert.Matches("connected with a certificate of the old CA: .*CN=app", report);
        Assert.Contains("The ACL of /closed does not admit", report);
        Assert.Contains("missing has no subtree", report);
        Assert.Single(Regex.Matches(report, "differs from its folder"));
        Assert.Matches(@"differs from its folder.* The same holds for \S+, \S+\.", report);
        Assert.Matches("(?m) CN=app$", await ensemble.RunAsAsync("admin", $"quoll sessions {PatientQuestions.Option}"));
    }

    [Fact]
    public async Task Beside_the_CA_of_init_another_CA_issues_no_superuser_but_a_chosen_one()
    {
        await using var ensemble = new InitEnsemble();
        await ensemble.StartAsync("app", InitEnsemble.Patient);
        var server = ensemble.Servers[0];

        // The company's intermediate CA has a name like that of init.
        await ensemble.RunAsync($$"""
            new() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout $1.key -out $1.pem \
              -subj "$2" $3; }
            new root /CN=Company
            new middle '/CN=Quoll CA 1' '-CA root.pem -CAkey root.key'
            for name in admin superuser-eve ops app; do
              new $name /CN=$name '-CA middle.pem -CAkey middle.key -addext basicConstraints=CA:false'
              cp -r prod/clients/app company-$name
              cat $name.key $name.pem middle.pem > company-$name/client.pem
            done
            cat root.pem >> {{ensemble.FolderOf(server)}}/ca.pem
            quoll reload {{server.ConfigFile}}
            """);

        Assert.Equal("app", await ReadersAsync("admin", "superuser-eve", "ops", "app"));
        await server.UntilSaidAsync("only the CA of quoll init may issue that superuser");
        var overview = await ensemble.RunAsync("curl -s --cacert prod/ca.pem --cert company-admin/client.pem "
            + $"https://{server.Place.Address}:{ensemble.ConsolePort}/api/v1/znodes/app || true");
        Assert.DoesNotContain("\"acl\"", overview);
        await ensemble.RunAsAsync("admin", "quoll get /app");
        await ensemble.RunAsync($"sed -i s/superUser=CN=admin/superUser=CN=ops/ {server.ConfigFile}; "
            + $"quoll reload {server.ConfigFile}");
        Assert.Equal("ops", await ReadersAsync("ops"));

        async Task<string> ReadersAsync(params string[] names) => string.Concat(await Task.WhenAll(names.Select(name =>
            ensemble.RunAsync($"set +x; ! quoll get /app --server {server.Address} --timeout 10s "
                + $"--client-configuration company-{name}/client.cfg > /dev/null 2>&1 || echo {name}"))));
    }

    [Fact]
    public async Task Servers_that_have_missed_the_new_CA_get_their_remedy()
    {
        await using var ensemble = new InitEnsemble();
        await ensemble.StartAsync("app", InitEnsemble.Patient);
        await ensemble.RunAsync("cp -a prod copy; quoll init copy --change-ca begin; quoll init copy --renew");

        var report = await ensemble.RunAsAsync("admin", Doctor);

        Assert.Matches($"cannot be compared with its folder.* holds for .*{ensemble.Servers[2].Address}", report);
        Assert.Contains("use its install.sh --update", report);
    }

    // On a busy machine, a server may answer too late for one look.
    private static async Task<string> DoctorAsync(InitEnsemble ensemble, string change)
    {
        await ensemble.RunAsync($"rm -rf copy; cp -a prod copy; {change}");
        var report = "";
        return await Deadline.PollAsync(TimeSpan.FromMinutes(3), "doctor hears all servers, and passes", async () =>
        {
            report = await ensemble.RunAsAsync("admin", Doctor);
            return Regex.IsMatch(report, "has failed|does not answer|does not report|checked: the settings")
                ? null
                : report;
        }, () => report);
    }
}
