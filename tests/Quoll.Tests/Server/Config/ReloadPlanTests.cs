using Quoll.Server.Config;

namespace Quoll.Tests.Server.Config;

public sealed class ReloadPlanTests : ConfigScratch
{
    private const string Module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
    private const string Super = ReloadableKeys.SuperDigest;

    [Fact]
    public void A_merge_takes_the_effect_of_a_key_exactly_if_the_key_is_reloadable()
    {
        var running = Good();
        string[] values = ["7777", "true", "log", "Debug", "a:AAAA", "CN=a", "/a", "a-"];
        foreach (var key in SupportedKeys.All)
        {
            var next = values.Select(value => key.Apply(running, value)).FirstOrDefault(config => config is not null);
            var expected = key.Reload == KeyReload.NeedsRestart ? running : next;
            var merged = ReloadableKeys.Merge(running, next ?? running) with { Given = running.Given };

            Assert.True(expected == merged, key.Name);
        }
    }

    [Fact]
    public void The_manual_lists_each_reloadable_key()
    {
        var page = File.ReadAllText(Repository.FullPath("docs/operate/configuration.md"));
        var names = SupportedKeys.All.Where(key => key.Reload != KeyReload.NeedsRestart).Select(key => key.Name)
            .Where(name => !name.StartsWith("connection_throttle_", StringComparison.Ordinal));

        Assert.All(names, name => Assert.Contains($"`{name}", page, StringComparison.Ordinal));
    }

    [Fact]
    public void A_key_that_needs_a_restart_is_named_until_it_is_changed_back()
    {
        var first = Plan(Good(), "tickTime=100", "maxCnxns=5", "snapCount=100000");
        var second = Plan(first.Next, "tickTime=100");

        Assert.Equal(["maxCnxns: 0 -> 5"], first.Changed);
        Assert.Equal(["maxCnxns: 5 -> 0"], second.Changed);
        Assert.Equal(["tickTime: 3000 -> 100"], second.NeedRestart);
        Assert.Empty(Plan(second.Next).NeedRestart);
    }

    [Fact]
    public void Values_that_follow_from_other_keys_follow_those_in_force()
    {
        var next = Plan(Good("minSessionTimeout=10"), "tickTime=100", "readonlymode.enabled=true").Next;

        Assert.Equal((6000, 60_000), (next.Peer.MinSessionTimeout, next.Peer.MaxSessionTimeout));
        Assert.Equal(["srvr"], next.Commands);
    }

    [Theory]
    [InlineData("maxCnxns=5 snapCount=many", "expected a whole number")]
    [InlineData("tickTime=100 maxSessionTimeout=1000", "tickTime stays 3000")]
    [InlineData(Super + "=a:AAAA DigestAuthenticationProvider.digestAlg=MD5", "together with digestAlg")]
    public void An_error_or_a_conflict_with_a_key_in_force_refuses_all(string lines, string why) =>
        AssertRefused(Good(), why, lines.Split(' '));

    [Fact]
    public void Changes_of_secrets_are_named_without_their_values()
    {
        var running = Good(Jaas("user_ann=\"a\" user_bob=\"b\" user_eve=\"e\""), Super + "=a:AAAA");

        var plan = Plan(
            running, Jaas("user_ann=\"a\" user_bob=\"c\" user_dan=\"d\""), Super + "=a:BBBB",
            "ssl.keyStore.password=x");

        Assert.Equal(
            [Super + ": new secret", "SASL user bob: new secret", "SASL user dan: added", "SASL user eve: removed"],
            plan.Changed);
        Assert.Equal(["ssl.keyStore.password: added"], plan.NeedRestart);
    }

    [Fact]
    public void An_empty_JAAS_file_is_refused_and_an_empty_section_removes_all_users()
    {
        var setting = Jaas("user_ann=\"a\"");
        var running = Good(setting);
        File.WriteAllText(running.Sasl.LoginFile!, "");

        AssertRefused(running, "section with the SASL users is missing", setting);
        Assert.Equal(["SASL user ann: removed"], Plan(running, Jaas("")).Changed);
    }

    [Fact]
    public void Other_members_need_a_restart_and_a_file_without_any_is_refused()
    {
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(DataDir).FullName, "myid"), "1");
        string[] two = ["initLimit=5", "syncLimit=5", "server.1=127.0.0.1:1:2", "server.2=127.0.0.1:3:4"];
        var running = Good(two);

        Assert.Equal(
            ["server.3: (not set) -> 127.0.0.1:5:6:participant"],
            Plan(running, [.. two, "server.3=127.0.0.1:5:6"]).NeedRestart);
        AssertRefused(running, "server.N entries of the ensemble are missing", two[..3]);
    }

    [Theory]
    [InlineData("", "", "is empty")]
    [InlineData("maxCnxns=6", "", "truncated")]
    [InlineData("maxCnxns=700\n", "tickTime=5\n", "changed while")]
    public async Task A_half_written_file_is_refused(string text, string writtenLater, string why)
    {
        var source = Source("maxCnxns=600\n");
        Write(text);

        var read = await source.ReadAgainAsync(() => File.AppendAllTextAsync(CfgPath, writtenLater));

        Assert.Null(read.Config);
        Assert.Contains(why, Assert.Single(read.Errors).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_command_line_and_the_environment_still_count()
    {
        var source = Source("maxCnxns=600\n");
        Write("maxClientCnxns=1");

        var read = await source.ReadAgainAsync(() => Task.CompletedTask);

        Assert.Equal((9, 8), (read.Config!.Limits.ConnectionsPerAddress, read.Config.Limits.Connections));
        Assert.Contains("command line overrides", Assert.Single(read.Warnings).Message, StringComparison.Ordinal);
    }

    private void Write(string text) => File.WriteAllText(CfgPath, text);

    private ConfigSource Source(string text)
    {
        Write(text);
        var source = new ConfigSource(
            CfgPath, [new("dataDir", DataDir), new("clientPort", "0"), new("maxClientCnxns", "9")],
            name => name == "JVMFLAGS" ? "-Dzookeeper.maxCnxns=8" : null);
        Assert.Empty(source.Read().Errors);
        return source;
    }

    private ReloadPlan Plan(ServerConfig running, params string[] lines) =>
        Assert.IsType<ReloadPlan>(ReloadPlan.Of(running, ReadWith(lines)));

    private void AssertRefused(ServerConfig running, string why, params string[] lines)
    {
        var read = ReadWith(lines);
        Assert.Null(ReloadPlan.Of(running, read));
        Assert.Contains(why, Assert.Single(read.Errors).Message, StringComparison.Ordinal);
    }

    private string Jaas(string users)
    {
        var path = Path.Combine(Root, "jaas.conf");
        File.WriteAllText(path, $"Server {{ {Module} {users}; }};");
        return $"{SaslKeys.LoginFile}={path}";
    }
}
