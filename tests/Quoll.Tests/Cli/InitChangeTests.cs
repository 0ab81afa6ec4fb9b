using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using Quoll.Cli.Init;
using Quoll.Server.Tls;

namespace Quoll.Tests.Cli;

/// <summary>The options --set, --remove and --change-ca.</summary>
[Trait(Tier.Trait, Tier.Features)]
public sealed class InitChangeTests : InitScratch
{
    private const string Fourth = "server.4=zk4:2888:3888";

    public InitChangeTests() => Run(0, First);

    [Fact]
    public void A_setting_replaces_each_spelling_of_its_key_in_all_files_and_keeps_the_other_lines()
    {
        var before = Text("servers/zk1/zoo.cfg");
        File.AppendAllText(
            At("servers/zk1/zoo.cfg"), "zookeeper.snapCount : 1\\\n  000\r\n# own\nsnapCount=7\nmaxCnxn=1");

        var printed = Run(0, "--set", "snapCount=5000", "--set", "maxCnxn=", "--set", @"ssl.keyStore.password=a\b=c");

        Assert.Equal($"{before}snapCount=5000\n# own\n\nssl.keyStore.password=a\\\\b=c\n", Text("servers/zk1/zoo.cfg"));
        Assert.Equal(@"a\b=c", Settings("servers/zk3")["ssl.keyStore.password"]);
        Assert.Contains("Update the servers", printed, StringComparison.Ordinal);
        Assert.Contains("zk3/install.sh --update", printed, StringComparison.Ordinal);
    }

    [Fact]
    public void Settings_need_neither_the_key_of_the_CA_nor_valid_certificates()
    {
        var before = Contents();
        Now = Now.AddDays(400);
        Run(0, "--set", "maxCnxns=500");
        File.Delete(At("ca.key"));

        Assert.Contains("no certificate was checked or written", Run(0, "--set", Fourth), StringComparison.Ordinal);

        Assert.Equal(["ca.key", "init.cfg", "zoo.cfg"], ChangedSince(before));
        Assert.Equal("500", Settings("servers/zk4")["maxCnxns"]);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_run_on_an_older_folder_keeps_the_present_files_and_replaces_the_script(bool hasKey)
    {
        Directory.Delete(At("servers/zk1/earlier"), recursive: true);
        Edit("init.cfg", "removedServers=\n", "");
        File.WriteAllText(At("servers/zk1/install.sh"), "old");
        Edit("servers/zk1/zoo.cfg", "\n", "\r\n");
        if (!hasKey)
            File.Delete(At("ca.key"));
        var config = Text("servers/zk1/zoo.cfg");

        Run(0);

        string[] versions =
            [Text("ca.pem"), "old", Text("servers/zk1/server.pem"), config, Text("servers/zk1/zoo.cfg")];
        Assert.Equal(versions.Order(), Earlier("*").Order());
        Assert.Equal(config.ReplaceLineEndings("\n"), Text("servers/zk1/zoo.cfg"));
        Assert.Equal(Text("servers/zk2/install.sh"), Text("servers/zk1/install.sh"));
    }

    [Fact]
    public void An_adopted_file_is_remembered_before_it_changes()
    {
        var first = Text("servers/zk1/zoo.cfg");
        File.AppendAllText(At("servers/zk1/zoo.cfg"), "snapCount=5000\n");
        var adopted = Text("servers/zk1/zoo.cfg");

        Run(0, "--set", "maxCnxns=500");

        Assert.Equal([first, adopted, Text("servers/zk1/zoo.cfg")], Earlier("zoo.cfg.*").OrderBy(text => text.Length));
    }

    [Fact]
    public void An_added_server_has_the_settings_and_CAs_of_most_others()
    {
        File.AppendAllText(At("servers/zk1/zoo.cfg"), "snapCount=5000\n");
        foreach (var host in (string[])["zk2", "zk3"])
            File.AppendAllText(At($"servers/{host}/ca.pem"), Pem("clients/app/client.pem").ExportCertificatePem());

        var printed = Run(0, "--set", Fourth);

        Assert.Equal(Text("servers/zk2/zoo.cfg"), Text("servers/zk4/zoo.cfg"));
        Assert.Equal(Text("servers/zk2/ca.pem"), Text("servers/zk4/ca.pem"));
        Assert.All(Files("zoo.cfg"), file => Assert.Contains(Fourth, File.ReadLines(file)));
        Assert.Equal("CN=server.4", Pem("servers/zk4/server.pem").Subject);
        Assert.Contains("copies from servers/zk2", printed, StringComparison.Ordinal);
        Assert.Contains("install.sh --new", printed, StringComparison.Ordinal);
    }

    [Fact]
    public void No_server_is_added_while_the_files_list_different_members()
    {
        Edit("servers/zk1/zoo.cfg", "server.3=", "#server.3=");

        Assert.Contains("have server.3", Run(2, "--set", Fourth), StringComparison.Ordinal);

        Run(0, "--set", "server.3=");
        Run(0, "--set", Fourth);
    }

    [Theory, InlineData("server.4=zk4", "zk4", 4), InlineData("server.1=zk4", "zk4", 1)]
    [InlineData("server.1=zk1", "zk1", 1)]
    public void A_removed_server_gets_no_more_files_and_a_later_server_gets_a_new_key(string entry, string host, int id)
    {
        var old = Pem("servers/zk1/server.pem");

        var printed = Run(0, "--set", "server.1=") + Run(0, "--renew") + Run(0, "--revoke", "app");

        Assert.DoesNotContain("zk1", printed + Text("servers/zk2/zoo.cfg"), StringComparison.Ordinal);
        Assert.False(Path.Exists(At("servers/zk1")));
        Assert.Equal(old, Pem($"{InitPlan.Read(new(Root)).Homes[0]}/server.pem"));

        Run(0, "--set", $"{entry}:2888:3888");

        Assert.Equal($"{id}\n", Text($"servers/{host}/myid"));
        Assert.NotEqual(old, Pem($"servers/{host}/server.pem"));
        Assert.Equal(Settings("servers/zk2"), Settings($"servers/{host}"));
        Assert.Equal(3, Settings("servers/zk2").Keys.Count(key => key.StartsWith("server.", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_removed_client_is_revoked_and_its_old_key_is_set_aside()
    {
        var old = Pem("clients/app/client.pem");

        Assert.Contains("install.sh --renew", Run(0, "--remove", "app"), StringComparison.Ordinal);
        Run(0, "--renew");

        Assert.True(IsRevoked(old));
        Assert.Equal(old, Pem("removed/app/client.pem"));
        Assert.False(Path.Exists(At("clients/app")));

        Assert.Contains("locks that name out for good", Run(1, "--clients", "app"), StringComparison.Ordinal);
        Run(0, "--remove", "app");
    }

    [Fact]
    public void A_clone_that_everyone_can_read_is_left_to_its_owner_and_its_group()
    {
        if (OperatingSystem.IsWindows())
            return;
        const UnixFileMode Group = UnixFileMode.GroupRead | UnixFileMode.GroupExecute;
        var closed = File.GetUnixFileMode(At("."));
        File.SetUnixFileMode(At("."), closed | Group | UnixFileMode.OtherRead | UnixFileMode.OtherExecute);

        Run(0, "--set", "maxCnxns=500");

        Assert.Equal(closed | Group, File.GetUnixFileMode(At(".")));
    }

    [Theory]
    [InlineData("init.cfg"), InlineData("servers/zk2/zoo.cfg"), InlineData("clients/app/client.pem")]
    public void A_merge_conflict_is_refused_before_any_change(string file)
    {
        File.WriteAllText(At(file), $"<<<<<<< HEAD\n{Text(file)}=======\n{Text(file)}>>>>>>> main\n");
        var before = Files("*").ToDictionary(each => each, File.ReadAllBytes);

        Assert.Contains("merge conflict", Run(1, "--renew"), StringComparison.Ordinal);

        Assert.Equal(before, Files("*").ToDictionary(each => each, File.ReadAllBytes));
    }

    [Fact]
    public void A_copy_from_before_a_removal_issues_no_key_that_works()
    {
        var before = Files("*").ToDictionary(file => file, File.ReadAllBytes);
        Run(0, "--remove", "app");
        var installed = RevokedList.Read(At("servers/zk1/revoked-certificates"));
        Directory.CreateDirectory(At("clients/app"));
        foreach (var (file, bytes) in before)
            File.WriteAllBytes(file, bytes);

        Now = Now.AddDays(300);
        Run(0, "--renew");

        Assert.True(installed.Rejects(Pem("clients/app/client.pem").NotBefore, ["CN=app"]));
    }

    [Theory]
    [InlineData("utf-8"), InlineData("utf-16")]
    public void Files_that_were_saved_on_Windows_get_their_form_back_and_both_forms_stay_known(string encoding)
    {
        Run(0, "--set", "maxCnxns=500");
        var before = Files("*").Where(file => !Regex.IsMatch(file, @"\.(p12|lock|gitattributes)$"))
            .ToDictionary(file => file, File.ReadAllBytes);
        foreach (var file in before.Keys)
            File.WriteAllText(file, Text(file).ReplaceLineEndings("\r\n"), Encoding.GetEncoding(encoding));
        var converted = File.ReadAllBytes(At("servers/zk1/zoo.cfg"));

        Run(0, "--set", " maxCnxns = 500\r");

        var earlier = Directory.GetFiles(At("servers/zk1/earlier")).Select(File.ReadAllBytes).ToList();
        Assert.Contains(converted, earlier);
        foreach (var (file, bytes) in before)
        {
            if (file.StartsWith(At("servers/zk1/earlier"), StringComparison.Ordinal))
                Assert.Contains(bytes, earlier);
            else if (!file.Contains("earlier", StringComparison.Ordinal))
                Assert.Equal(bytes, File.ReadAllBytes(file));
        }

        Assert.EndsWith("\n* -text\n", Text(".gitattributes"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_value_that_is_not_UTF8_is_never_rewritten_but_delays_no_revocation()
    {
        File.AppendAllText(At("servers/zk1/revoked-certificates"), "# J\u00fcrgen\n", Encoding.Latin1);
        File.AppendAllText(At("servers/zk1/zoo.cfg"), "ssl.keyStore.password=J\u00fcrgen\n", Encoding.Latin1);
        var before = File.ReadAllBytes(At("servers/zk1/zoo.cfg"));

        Assert.Contains("not UTF-8 in line", Run(1, "--set", "maxCnxns=300"), StringComparison.Ordinal);
        Run(0, "--revoke", "app");

        Assert.Equal(before, File.ReadAllBytes(At("servers/zk1/zoo.cfg")));
    }

    [Fact]
    public void The_CA_changes_in_three_steps_and_keeps_the_other_CAs()
    {
        var (old, other) = (Authority(), Pem("clients/admin/client.pem"));
        File.AppendAllText(At("servers/zk1/ca.pem"), other.ExportCertificatePem());
        var before = Contents();

        Assert.Contains("install.sh --update", Run(0, "--change-ca", "begin"), StringComparison.Ordinal);
        var next = Authority();
        Assert.Equal(["ca.key", "ca.pem"], ChangedSince(before));
        Assert.Equal([old, next], Trusted("clients/app"));
        before = Contents();
        Assert.Contains("First use --renew", Run(1, "--change-ca", "finish"), StringComparison.Ordinal);
        Assert.Equal(before, Contents());

        Assert.Matches("(?s)Give each client.*install.sh --update.*--change-ca finish", Run(0, "--renew"));
        Assert.Contains("must already run", Run(0, "--change-ca", "finish"), StringComparison.Ordinal);

        Assert.All(Certificates(), certificate => Assert.Equal(next.Subject, certificate.Issuer));
        Assert.Equal([next], Trusted("clients/app"));
        Assert.Equal([other, next], Trusted("servers/zk1"));
        Assert.Equal(4, Earlier("ca.pem.*").Count());
        Assert.False(Path.Exists(At(EnsembleAuthority.OldFile)));
    }

    [Fact]
    public void The_CA_can_be_changed_twice_also_without_its_key_and_after_the_certificates_have_expired()
    {
        for (var round = 0; round < 2; round++)
        {
            File.Delete(At("ca.key"));
            Now = Now.AddDays(400);

            Run(0, "--change-ca", "begin");
            Run(0, "--renew");
            Run(0, "--change-ca", "finish");

            Assert.Equal([Authority()], Trusted("servers/zk1"));
        }
    }

    [Fact]
    public void A_CA_of_the_operator_is_not_changed()
    {
        File.Copy(At("clients/app/client.pem"), At("ca.pem"), overwrite: true);
        var before = Contents();

        Assert.Contains("your own CA", Run(1, "--change-ca", "begin"), StringComparison.Ordinal);
        Assert.Equal(before, Contents());
    }

    [Theory]
    [InlineData("--set maxCnxns=500", "servers/zk2/zoo.cfg")]
    [InlineData("--set " + Fourth, "init.cfg servers/zk2/zoo.cfg servers/zk4/zoo.cfg servers/zk4/server.pem")]
    [InlineData("--set server.3=", "init.cfg servers/zk2/zoo.cfg")]
    [InlineData("--remove app", "revoked-certificates init.cfg servers/zk2/revoked-certificates")]
    [InlineData("--change-ca begin", "old-ca.pem ca.key ca.pem servers/zk2/ca.pem clients/app/ca.pem")]
    [InlineData("--change-ca finish", "servers/zk2/ca.pem clients/app/ca.pem")]
    public void A_repeat_completes_an_interrupted_command_and_a_further_one_changes_nothing(string line, string files)
    {
        var isFinish = line.EndsWith("finish", StringComparison.Ordinal);
        if (isFinish)
        {
            Run(0, "--change-ca", "begin");
            Run(0, "--renew");
        }

        foreach (var file in files.Split(' '))
        {
            var obstacle = Directory.CreateDirectory(At($"{file}.incomplete"));
            Run(1, line.Split(' '));
            obstacle.Delete();
        }

        Run(0, line.Split(' '));
        var complete = Contents();
        Run(0, line.Split(' '));
        Run(0);

        // Each revocation adds a line.
        Assert.Empty(ChangedSince(complete).Except(["revoked-certificates"]));
        var homes = Directory.GetDirectories(At("servers"));
        Assert.Single(homes.DistinctBy(home => Text($"{home}/zoo.cfg")));
        Assert.All(homes, home => Assert.Equal(Trusted("clients/admin"), Trusted(home)));
        Assert.Contains(Authority(), Trusted("clients/admin"));
    }

    private string Text(string name) => File.ReadAllText(At(name));

    private X509Certificate2 Authority() => X509Certificate2.CreateFromPem(Text("ca.pem"));

    private Dictionary<string, string> Settings(string home) => SettingFiles.Read(new(Root), home);

    private IEnumerable<string> Earlier(string pattern) =>
        Directory.GetFiles(At("servers/zk1/earlier"), pattern).Order().Select(Text);

    private List<X509Certificate2> Trusted(string home)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPem(Text($"{home}/ca.pem"));
        return [.. all];
    }
}
