using System.Security.Cryptography.X509Certificates;
using Quoll.Cli;
using Quoll.Cli.Init;
using Quoll.Server.Tls;

namespace Quoll.Tests.Cli;

[Trait(Tier.Trait, Tier.Features)]
public sealed class InitTests : InitScratch
{
    [Fact]
    public void A_servers_folder_has_no_key_of_the_CA_or_the_admin_and_does_not_declare_it_new()
    {
        var printed = Run(0, First);

        Assert.Equal(
            ["ca.pem", "client.cfg", "install.sh", "myid", "revoked-certificates", "server.pem", "session-secret",
                "zoo.cfg"],
            Directory.GetFiles(At("servers/zk2")).Select(Path.GetFileName).Order());
        Assert.Equal("2\n", File.ReadAllText(At("servers/zk2/myid")));
        Assert.DoesNotContain("KEY", File.ReadAllText(At("servers/zk2/ca.pem")), StringComparison.Ordinal);
        Assert.Contains($"expire at {Now.AddDays(365):u}", printed, StringComparison.Ordinal);
        Assert.Contains(@"it'\''s $new' --renew", printed, StringComparison.Ordinal);
    }

    [Fact]
    public void A_new_folder_leaves_the_total_of_connections_to_the_memory_also_for_an_added_server()
    {
        Run(0, First);
        AddFourthServer();

        Assert.Equal(4, Files("zoo.cfg").Count());
        Assert.All(Files("zoo.cfg"), file =>
            Assert.DoesNotContain("maxCnxns", File.ReadAllText(file), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("maxCnxns=2000")]
    [InlineData("maxCnxns=5000")]
    public void A_folder_with_maxCnxns_keeps_it_also_for_an_added_server(string line)
    {
        Run(0, First);
        Run(0, "--set", line);
        var before = Contents();

        Assert.DoesNotContain("Kept", Run(0, First) + Run(0, "--renew"), StringComparison.Ordinal);
        AddFourthServer();
        Assert.DoesNotContain("zoo.cfg", ChangedSince(before));
        Assert.Contains(line, File.ReadLines(At("servers/zk4/zoo.cfg")));
    }

    [Fact]
    public void Only_the_owner_can_read_the_files()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no modes");
        Directory.CreateDirectory(Root);
        Run(0, First);

        var all = new DirectoryInfo(Home).GetFileSystemInfos("*", SearchOption.AllDirectories);
        Assert.All(all, entry => Assert.Equal(0, (int)entry.UnixFileMode & 0b111_111));
    }

    [Theory]
    [InlineData("--servers", ",|zk1,|zk1,ZK1|..|a/b|a..b|-zk|zk-|zk1:2181|a b|a'b|zk1\n|*.example|é|admin|nul")]
    [InlineData("--servers", "client.invalid|10.1|010.0.0.1|1.2.3.999|0x7f|0.0.0.0|::|[::1]:2|fe80::1%2|::1,0::1")]
    [InlineData("--clients", "admin|Admin|zookeeper|ZK1|a,A|a,|..|a/b|-a|a\"b|a+O=b|a:b|$(a)|a\n|server.1|1|CON")]
    public void A_bad_name_is_refused_before_anything_is_written(string option, string lists)
    {
        foreach (var list in lists.Split('|').Append(new string('a', 65)))
        {
            string[] words = option == "--servers" ? [$"{option}={list}"] : ["--servers=zk1", $"{option}={list}"];
            Assert.StartsWith("'", Run(2, words), StringComparison.Ordinal);
            Assert.False(Path.Exists(Root), list);
        }
    }

    [Fact]
    public void Servers_can_have_addresses_and_long_names()
    {
        var name = string.Join('.', Enumerable.Repeat(new string('a', 62), 4));
        var printed = Run(0, "--servers", $"192.0.2.1,[2001:DB8:0::1],{name}");

        Assert.True(Pem("servers/192.0.2.1/server.pem").MatchesHostname("192.0.2.1"));
        Assert.True(Pem("servers/2001_db8__1/server.pem").MatchesHostname("2001:db8::1"));
        Assert.True(Pem($"servers/{name}/server.pem").MatchesHostname(name));
        Assert.Contains("server.2=[2001:db8::1]:2888:3888", File.ReadLines(At("servers/192.0.2.1/zoo.cfg")));
        Assert.Contains(" '[2001:db8::1]:'", printed, StringComparison.Ordinal);
        Run(0, "--renew");
    }

    [Fact]
    public void A_clients_certificate_does_not_pass_for_a_later_server_of_that_name()
    {
        Run(0, "--servers", "zk1", "--clients", "zk4");

        Assert.False(CertificateFacts.Names(Pem("clients/zk4/client.pem"), "zk4"));
        Assert.False(CertificateFacts.Permits(Pem("clients/zk4/client.pem"), CertificateFacts.ServerUse));
    }

    [Fact]
    public void A_second_run_adds_an_application_with_the_same_expiry_and_changes_no_server()
    {
        var printed = Run(0, First);
        var before = Contents();
        Now = Now.AddDays(30);

        Assert.Equal(printed, Run(0, First));
        Assert.Contains("use --replace", printed, StringComparison.Ordinal);
        Assert.Contains("create /billing", Run(0, "--clients", "billing"), StringComparison.Ordinal);

        Assert.Equal(["init.cfg"], ChangedSince(before));
        Assert.Single(Certificates().DistinctBy(certificate => certificate.NotAfter));
    }

    [Fact]
    public void A_server_that_is_added_to_the_plan_gets_a_folder_unless_an_application_has_its_name()
    {
        Run(0, First);
        var (before, plan) = (Contents(), File.ReadAllText(At("init.cfg")));
        File.WriteAllText(At("init.cfg"), plan.Replace("zk3", "zk3,app", StringComparison.Ordinal));
        Run(2);
        File.WriteAllText(At("init.cfg"), plan.Replace("zk3", "zk3,zk4", StringComparison.Ordinal));
        Run(0);

        Assert.Equal(["init.cfg"], ChangedSince(before));
        Assert.Equal("CN=server.4", Pem("servers/zk4/server.pem").Subject);
    }

    [Fact]
    public void A_host_can_be_renamed_in_the_plan_but_cannot_move_to_another_id()
    {
        Run(0, First);
        var plan = File.ReadAllText(At("init.cfg"));
        File.WriteAllText(At("init.cfg"), plan.Replace("zk2,zk3", "zk3,zk4", StringComparison.Ordinal));
        var before = Contents();

        Assert.Contains("zk3 is at position 2", Run(1, "--renew"), StringComparison.Ordinal);
        Assert.Equal(before, Contents());

        File.WriteAllText(At("init.cfg"), plan.Replace("zk2", "zk4", StringComparison.Ordinal));
        Run(0);
        Assert.Equal("2\n", File.ReadAllText(At("servers/zk4/myid")));
        Assert.Contains("server.2=zk4:2888:3888", File.ReadLines(At("servers/zk4/zoo.cfg")));
    }

    [Theory]
    [InlineData(0, "--servers zk1,zk2,zk3,zk4", 2, "only --set changes the members")]
    [InlineData(0, "--servers zk2,zk1,zk3", 2, "only --set changes the members")]
    [InlineData(0, "--set maxCnxn=5", 2, "Did you mean maxCnxns?")]
    [InlineData(0, "--set maxCnxn=", 2, "unknown key")]
    [InlineData(0, "--set maxCnxns", 2, "expected key=value")]
    [InlineData(0, "--set maxCnxns=5\nrunAlone=true", 2, "on one line")]
    [InlineData(0, "--set snapCount=5000 --set maxCnxns=many", 2, "maxCnxns: expected")]
    [InlineData(0, "--set zookeeper.runAlone=true", 2, "belongs to one machine")]
    [InlineData(0, "--set server.2=zk4:2888:3888", 2, "no member can get another host")]
    [InlineData(0, "--set server.02=zk4:2888:3888", 2, "unknown key")]
    [InlineData(0, "--set server.5=zk5:2888:3888", 2, "the next new id is 4")]
    [InlineData(0, "--set server.4=zk2:2888:3888", 2, "zk2 has the id 2")]
    [InlineData(0, "--set server.4=app:2888:3888", 2, "already in use")]
    [InlineData(0, "--set server.4=zk4", 2, "--set server.4: ")]
    [InlineData(0, "--set server.4=", 2, "no such server")]
    [InlineData(0, "--set server.3= --set server.4=zk4:2888:3888", 2, "only one server.N")]
    [InlineData(0, "--remove ap", 2, "one of these clients: app")]
    [InlineData(0, "--remove admin", 2, "one of these clients: app")]
    [InlineData(0, "--remove zk1", 2, "is a server")]
    [InlineData(0, "--remove app --clients app", 2, "the same client")]
    [InlineData(0, "--change-ca start", 2, "expected begin or finish")]
    [InlineData(0, "--change-ca begin --renew", 2, "no other option")]
    [InlineData(0, "--change-ca finish", 1, "First use --change-ca begin")]
    [InlineData(366, "--set server.4=zk4:2888:3888", 1, "Use --renew")]
    [InlineData(0, "--clients App", 2, "already in use as 'app'")]
    [InlineData(0, "--clients more --days 5", 2, "needs --renew")]
    [InlineData(0, "--renew --days 0", 2, "expected 1 to")]
    [InlineData(-2, "--renew", 1, "clock")]
    [InlineData(366, "--clients more", 1, "Use --renew")]
    [InlineData(7000, "--renew", 1, "The CA is valid only until")]
    public void A_refused_run_changes_nothing(int daysLater, string line, int code, string reason)
    {
        Run(0, First);
        var before = Contents();
        Now = Now.AddDays(daysLater);

        Assert.Contains(reason, Run(code, line.Split(' ')), StringComparison.Ordinal);
        Assert.Equal(before, Contents());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(400)]
    public void A_renewal_replaces_all_certificates_and_keeps_their_subjects(int daysLater)
    {
        Run(0, First);
        var (before, old) = (Contents(), Certificates());
        Now = Now.AddDays(daysLater);

        Run(0, "--renew");

        Assert.Equal(["client.p12", "client.pem", "init.cfg", "server.pem"], ChangedSince(before));
        Assert.All(old.Zip(Certificates()), pair =>
        {
            Assert.Equal(pair.First.Subject, pair.Second.Subject);
            Assert.NotEqual(pair.First.GetPublicKey(), pair.Second.GetPublicKey());
            Assert.True(pair.Second.NotBefore < Now.AddHours(-23) && pair.Second.NotAfter > Now.AddDays(364));
        });
    }

    [Theory]
    [InlineData("ca.key")]
    [InlineData("ca.pem")]
    [InlineData("session-secret")]
    [InlineData("init.cfg")]
    public void A_lost_file_that_the_servers_depend_on_is_not_made_again(string name)
    {
        Run(0, First);
        File.Delete(At(name));
        var before = Contents();

        Assert.Contains($"{name} is missing", Run(1, First) + Run(1, "--renew"), StringComparison.Ordinal);
        Assert.Equal(before, Contents());
    }

    [Theory]
    [InlineData("clients/app/client.cfg", null, 0)]
    [InlineData("servers/zk1/server.pem", null, 1)]
    [InlineData("servers/zk1/server.pem", "servers/zk2/server.pem", 1)]
    [InlineData("clients/app/client.p12", "clients/admin/client.p12", 1)]
    public void A_renewal_keeps_an_edited_file_and_fails_if_that_is_a_certificate(string name, string? other, int code)
    {
        Run(0, First);
        if (other is null)
            File.AppendAllText(At(name), "snapCount=500\n");
        else
            File.Copy(At(other), At(name), overwrite: true);
        var before = Contents();

        var verdict = code == 0 ? "Kept the existing" : "Cannot check or renew";
        Assert.Contains($"{verdict} {At(name)}", Run(code, "--renew"), StringComparison.Ordinal);

        Assert.Equal(before[At(name)], Contents()[At(name)]);
        Assert.Contains("client.pem", ChangedSince(before));
    }

    [Theory]
    [InlineData("servers/zk1/ca.pem", "does not work with")]
    [InlineData("ca.key", "is not the key of")]
    public void A_file_that_does_not_fit_the_CA_is_an_error(string name, string reason)
    {
        Run(0, First);
        File.Copy(At("clients/app/client.pem"), At(name), overwrite: true);

        Assert.Contains(reason, Run(1), StringComparison.Ordinal);
    }

    [Fact]
    public void A_repeat_completes_a_run_that_failed_at_any_file()
    {
        string[] words = ["--servers", "zk1"];
        Run(0, words);
        var complete = Current();
        foreach (var file in complete.Except([At("init.lock")]))
        {
            // A folder in place of the temporary file makes the write fail.
            if (Path.GetDirectoryName(file) == Root)
            {
                Directory.Delete(Root, recursive: true);
                new InitFolder(Root).Lock().Dispose();
            }

            File.Delete(file);
            File.Delete(Path.Combine(Path.GetDirectoryName(file)!, "client.p12"));
            var obstacle = Directory.CreateDirectory($"{file}.incomplete");
            Assert.Contains("run the same command again", Run(1, words), StringComparison.Ordinal);
            obstacle.Delete();
            var written = Contents();
            File.WriteAllText(obstacle.FullName, "left by a crash");

            Run(0, words);

            Assert.Empty(ChangedSince(written));
            Assert.Equal(complete, Current());
        }

        // The names of the copies depend on their content.
        List<string> Current() => [.. Files("*").Except(Files("ca.pem.*")).Except(Files("server.pem.*"))];
    }

    [Fact]
    public void Any_later_run_completes_an_interrupted_renewal()
    {
        Run(0, First);
        var obstacle = Directory.CreateDirectory(At("clients/admin/client.p12.incomplete"));
        Run(1, "--renew", "--days", "30");
        obstacle.Delete();

        Run(0);

        Assert.All(Certificates(), certificate => Assert.True(certificate.NotAfter < Now.AddDays(31)));
    }

    [Theory]
    [InlineData("app", 0)]
    [InlineData("APP", 3)]
    [InlineData("admin", 0)]
    public void Revoking_rejects_each_earlier_certificate_and_no_later_one(string name, int daysLater)
    {
        Run(0, "--servers", "zk1,zk2,zk3", "--clients", "app,other");
        var file = $"clients/{name.ToLowerInvariant()}/client.pem";
        var (first, before) = (Pem(file), Contents());
        Now = Now.AddDays(daysLater);

        Run(0, "--revoke", name);
        var second = Pem(file);
        Assert.Equal(["client.p12", "client.pem", "revoked-certificates"], ChangedSince(before));
        Run(0, "--revoke", name);
        var third = Pem(file);
        Run(0, "--renew");

        X509Certificate2[] all = [first, second, third, Pem(file), Pem("clients/other/client.pem")];
        Assert.Equal([true, true, false, false, false], all.Select(IsRevoked));
    }

    [Theory]
    [InlineData("--revoke APP", "clients/app", true)]
    [InlineData("--revoke admin", "clients/admin", true)]
    [InlineData("--revoke app --renew", "clients/app", true)]
    [InlineData("--renew", "clients", false)]
    public void The_clients_get_their_folders_before_the_servers_get_the_list(string line, string home, bool revokes)
    {
        Run(0, First);

        var printed = Run(0, line.Split(' '));

        var beforeServers = printed[..printed.IndexOf("install.sh", StringComparison.Ordinal)];
        Assert.Contains($" {At(home)}.", beforeServers, StringComparison.Ordinal);
        Assert.Equal(revokes, beforeServers.Contains("During an attack", StringComparison.Ordinal));
        Assert.Equal(revokes, printed.Contains("try the old key", StringComparison.Ordinal));
    }

    [Fact]
    public void A_key_from_a_clock_that_was_ahead_is_locked_out_by_a_line_with_the_present_time()
    {
        Run(0, First);
        Now = Now.AddHours(9);
        Run(0, "--renew");
        var stolen = Pem("clients/app/client.pem");
        Now = Now.AddHours(-9);
        Run(0, "--renew");
        Run(0, "--revoke", "app");
        Assert.False(IsRevoked(stolen));

        File.AppendAllText(At("revoked-certificates"), $"{Now.UtcDateTime:s}Z CN=app\n");
        Now = Now.AddSeconds(5);
        Run(0, "--revoke", "app");

        Assert.Equal((true, false), (IsRevoked(stolen), IsRevoked(Pem("clients/app/client.pem"))));
    }

    [Theory]
    [InlineData(340, "--clients late", "late")]
    [InlineData(340, "--revoke app", "app")]
    [InlineData(340, "--servers zk1,zk2,zk3 --days 365 --clients late", "late")]
    [InlineData(335, "--clients late", null)]
    [InlineData(340, "--clients late --renew", null)]
    [InlineData(340, "--renew --days 7", null)]
    [InlineData(340, "--clients app", null)]
    public void A_certificate_that_happens_to_be_short_lived_gets_a_warning(int daysLater, string line, string? client)
    {
        Run(0, First);
        Now = Now.AddDays(daysLater);

        var warning = Run(0, line.Split(' ')).Split('\n').SingleOrDefault(each => each.Contains("Warning"));

        if (client is null)
            Assert.Null(warning);
        else
            Assert.Matches($"certificate of {client} expires .* run: quoll init .* --renew", warning);
    }

    [Theory]
    [InlineData("zk1,zk2,zk3", false)]
    [InlineData("zk1,192.0.2.2,zk3", true)]
    [InlineData("2001:db8::1", true)]
    public void The_principal_is_fixed_if_a_server_is_named_by_its_address_and_SASL_stays_on(
        string servers, bool isFixed)
    {
        Run(0, "--servers", servers, "--clients", "app");

        Assert.All(Files("client.cfg"), file =>
            Assert.Equal(isFixed, File.ReadLines(file).Contains("zookeeper.server.principal=zookeeper/zookeeper")));
        Assert.DoesNotContain("Kept", Run(0, "--renew"), StringComparison.Ordinal);
        File.WriteAllText(At("jaas.conf"), """
            Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="bob" password="his"; };
            """);
        File.AppendAllText(At("clients/app/client.cfg"), $"java.security.auth.login.config={At("jaas.conf")}\n");
        var configuration = ClientConfiguration.Read(At("clients/app/client.cfg"));
        Assert.NotNull(configuration.Tls);
        Assert.NotNull(configuration.Login);
    }

    [Fact]
    public void A_client_configuration_without_the_principal_stays_without_a_note()
    {
        Run(0, "--servers", "192.0.2.1", "--clients", "app");
        File.WriteAllText(At("clients/app/client.cfg"), InitTemplates.ClientCfg("client.pem"));
        var before = Contents();

        Assert.DoesNotContain("Kept", Run(0, "--renew"), StringComparison.Ordinal);
        Assert.DoesNotContain("client.cfg", ChangedSince(before));
    }

    [Fact]
    public void A_removed_application_is_locked_out_and_gets_no_certificate()
    {
        Run(0, First);
        var stolen = Pem("clients/app/client.pem");
        Directory.Delete(At("clients/app"), recursive: true);
        File.WriteAllText(At("init.cfg"), File.ReadAllText(At("init.cfg")).Replace("clients=app", "clients="));

        Assert.Contains("app gets no new certificate", Run(0, "--revoke", "app"));

        Assert.True(IsRevoked(stolen));
        Assert.False(Directory.Exists(At("clients/app")));
        Run(0, "--clients", "app");
        Assert.False(IsRevoked(Pem("clients/app/client.pem")));
    }

    [Theory]
    [InlineData("zk2", "is a server")]
    [InlineData("server.2", "is a server")]
    [InlineData("app,../x", "../x")]
    public void A_server_or_a_bad_name_is_not_revoked(string names, string reason)
    {
        Run(0, First);
        var before = Contents();

        Assert.Contains(reason, Run(2, "--revoke", names));

        Assert.Empty(ChangedSince(before));
    }

    [Fact]
    public void A_cutoff_in_the_future_is_named_before_anything_is_revoked()
    {
        Run(0, "--servers", "zk1,zk2,zk3", "--clients", "app,other");
        File.AppendAllText(At("revoked-certificates"), $"{Now.UtcDateTime.AddYears(3):s}Z CN=app");
        var before = Contents();

        Assert.Contains("rejects all certificates of app until", Run(1, "--revoke", "other"));

        Assert.Empty(ChangedSince(before));
    }

    [Theory]
    [InlineData("inheritAcls.refuseOpening=true"), InlineData("superCertificatePrefix=superuser-")]
    [InlineData("initialRootPermissions=r"), InlineData("enforceQuota=true")]
    public void An_added_server_has_a_setting_on_the_rights_of_clients_only_if_the_others_do(string setting)
    {
        Run(0, First);
        Assert.All(Files("zoo.cfg"), file => Assert.Contains(setting, File.ReadLines(file)));
        Run(0, "--set", $"{setting.Split('=')[0]}=");

        AddFourthServer();

        Assert.DoesNotContain(setting, File.ReadLines(At("servers/zk4/zoo.cfg")));
    }

    [Fact]
    public void A_new_ensemble_needs_no_change_of_an_ACL_and_has_a_bounded_audit_log()
    {
        Assert.DoesNotContain("setAcl", Run(0, First), StringComparison.Ordinal);

        Assert.Contains("audit.superusers=true", File.ReadLines(At("servers/zk1/zoo.cfg")));
        Assert.Contains("audit.fileSizeLimitInKb=65536", File.ReadLines(At("servers/zk1/zoo.cfg")));
    }

    [Theory]
    [InlineData("superuser-", "superuser-ann", true), InlineData("ops-", "ops-ann", true)]
    [InlineData("superuser-", "superuser_ann", false), InlineData("superuser-", "Superuser-ann", false)]
    [InlineData("superuser-", "superuser-", false), InlineData("", "superuser-ann", false)]
    public void A_client_with_the_servers_prefix_is_announced_as_a_superuser_and_gets_no_subtree(
        string prefix, string name, bool isColleague)
    {
        Run(0, First);
        foreach (var file in Files("zoo.cfg"))
            Edit(file, "Prefix=superuser-", $"Prefix={prefix}");

        var added = Run(0, "--clients", name);
        var revoked = Run(0, "--revoke", name);

        Assert.Equal(isColleague, added.Contains($"{name} is a superuser", StringComparison.Ordinal));
        Assert.Equal(!isColleague, added.Contains($"quoll create /{name}", StringComparison.Ordinal));
        Assert.Equal(prefix.Length == 0, added.Contains("not a superuser", StringComparison.Ordinal));
        Assert.Equal(isColleague, revoked.Contains("had all permissions", StringComparison.Ordinal));
        Assert.Equal(!isColleague, revoked.Contains($"Give {name} its new folder", StringComparison.Ordinal));
    }

    [Fact]
    public void A_later_run_completes_an_interrupted_revocation_and_restores_a_lost_list()
    {
        Run(0, First);
        var stolen = Pem("clients/app/client.pem");
        Directory.CreateDirectory(At("servers/zk2/revoked-certificates.incomplete"));
        Run(1, "--revoke", "app");
        Directory.Delete(At("servers/zk2/revoked-certificates.incomplete"));
        File.Delete(At("revoked-certificates"));

        Run(0);

        Assert.Equal((true, false), (IsRevoked(stolen), IsRevoked(Pem("clients/app/client.pem"))));
    }

    [Fact]
    public void Two_runs_exclude_each_other()
    {
        using var held = new InitFolder(Root).Lock();

        Assert.Contains("Another quoll init", Run(1, First), StringComparison.Ordinal);
        Assert.Single(Directory.GetFileSystemEntries(Root));
    }

    [Fact]
    public void A_folder_with_other_files_is_refused()
    {
        Directory.CreateDirectory(At("servers"));

        Assert.Contains("contains other files", Run(2, First), StringComparison.Ordinal);
        Assert.Empty(Contents());
    }

    [Theory]
    [InlineData("clients/more", "")]
    [InlineData("clients/app/client.pem", "missing")]
    [InlineData("init.lock", "missing")]
    public void Nothing_is_written_through_a_symbolic_link(string name, string target)
    {
        Portability.RequireSymbolicLinks();
        Run(0, First);
        File.Delete(At(name));
        File.CreateSymbolicLink(At(name), Path.Combine(Home, target));

        Assert.Contains("symbolic link", Run(1, "--renew", "--clients", "more"), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(Home));
    }

    [Fact]
    public void A_clients_folder_can_be_moved_but_other_configurations_keep_using_the_working_directory()
    {
        Run(0, First);
        Directory.Move(At("clients/app"), At("../moved"));
        var file = At("../moved/client.cfg");

        Assert.NotNull(ClientConfiguration.Read(file).Tls);
        File.WriteAllLines(file, File.ReadAllLines(file).Except([$"{ClientConfiguration.RelativeKey}=true"]));
        Assert.Throws<UsageException>(() => ClientConfiguration.Read(file));
    }

    private void AddFourthServer()
    {
        var plan = At("init.cfg");
        File.WriteAllText(plan, File.ReadAllText(plan).Replace("zk2,zk3", "zk2,zk3,zk4", StringComparison.Ordinal));
        Run(0);
    }
}
