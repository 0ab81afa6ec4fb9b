using Quoll.Admin.Shapes;
using Quoll.Cli.Doctor;
using Quoll.Core.Quorum;
using Quoll.Server.Config;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Cli;

/// <summary>The comparison of running members with each other.</summary>
public sealed class SettingChecksTests
{
    private const long Hour = 3600;

    private static readonly EnsembleConfig Members =
        EnsembleConfig.Parse("server.1=zk1:1:2\nserver.2=zk2:1:2\nserver.3=zk3:1:2")!;

    [Theory]
    [InlineData("enforceQuota=true", "enforceQuota=true on zk3; enforceQuota=false on zk1, zk2")]
    [InlineData("superCertificatePrefix=CN=x", "CN=x on zk3; no superCertificatePrefix on zk1, zk2")]
    [InlineData("forceSync=no", "forceSync=no on zk3")]
    public void A_member_with_another_setting_is_named_first(string setting, string text)
    {
        var finding = Assert.Single(Compare(Member(1), Member(2), Member(3, setting)));

        Assert.Equal(Weight.Warning, finding.Weight);
        Assert.Contains(text, finding.What, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("maxClientCnxns=5", "reload")]
    [InlineData("tickTime=5", "restart")]
    public void The_advice_says_whether_a_reload_is_enough(string setting, string step) =>
        Assert.Contains(step, Assert.Single(Compare(Member(1), Member(2, setting))).Advice, StringComparison.Ordinal);

    [Theory]
    [InlineData("clientPort=1 clientPortAddress=zk3 secureClientPort=2 dataDir=/a dataLogDir=/b snapCount=5")]
    [InlineData("ssl.keyStore.location=/k ssl.quorum.keyStore.password=set sessionSecretFile=/s audit.file=/a")]
    [InlineData("admin.serverPort=1 metricsProvider.httpPort=2 treeSizeLimitInKb=9 maxCnxns=9 logLevel=Debug")]
    public void Members_may_differ_in_their_own_settings(string settings) =>
        Assert.Empty(Compare(Member(1), Member(2), Member(3, settings.Split(' '))));

    [Theory]
    [InlineData("maxClientCnxns=900", 0)]
    [InlineData("skipACL=yes", 1)]
    public void An_observer_counts_only_for_access_and_safety(string setting, int warnings)
    {
        var observer = With(Member(4, setting), answer => answer with { Role = ServerRole.Observer });

        Assert.Equal(warnings, Compare(Member(1), observer).Count);
    }

    [Fact]
    public void Only_equal_versions_are_compared()
    {
        var other = SurveyedServer.Parse("zk2", "Zookeeper version: 3.9.4-quoll-0.1\nMode: follower");
        var older = With(Member(2, "tickTime=5"), _ => other with { Id = 2, Ensemble = Members });

        Assert.Empty(Compare(Member(1), older));
    }

    [Fact]
    public void A_CA_that_only_one_member_trusts_is_named()
    {
        var skipped = Member(3) with { Answer = Member(3).Answer with { TrustedCas = ["CN=new", "CN=old"] } };

        var finding = Assert.Single(Compare(Member(1), Member(2), skipped));

        Assert.EndsWith("CN=old on zk3; none on zk1, zk2.", finding.What, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_reports_no_CAs_is_not_taken_for_checked()
    {
        var older = Member(2) with { Answer = Member(2).Answer with { TrustedCas = null } };

        Assert.Equal("not-checked", Assert.Single(Compare(BackedUp(1, 99 * Hour), older)).Code);
    }

    [Theory]
    [InlineData(25 * Hour, true, 0)]
    [InlineData(26 * Hour, true, 1)]
    [InlineData(26 * Hour, false, 0)]
    public void The_youngest_backup_counts_if_each_server_has_answered(long age, bool isEachKnown, int warnings)
    {
        var findings = new SettingChecks(null, checksBackups: true)
            .Compare([Member(1), BackedUp(2, 200 * Hour), BackedUp(3, age)], isEachKnown).ToList();

        Assert.Equal(warnings, findings.Count);
        Assert.All(findings, finding => Assert.Equal("The youngest backup, of zk3, is 26 hours old.", finding.What));
    }

    [Fact]
    public void Only_a_server_beside_other_voters_is_warned_of_runAlone()
    {
        var member = Member(1, "runAlone=true");
        var alone = member.Server with { Ensemble = EnsembleConfig.Parse("server.1=zk1:1:2") };

        Assert.StartsWith("zk1 still has runAlone", Assert.Single(Compare(member)).What, StringComparison.Ordinal);
        Assert.Empty(Compare(member with { Server = alone }));
    }

    private static List<Finding> Compare(params RunningServer[] members) =>
        [.. new SettingChecks(null, checksBackups: true).Compare([.. members], isEachKnown: true)];

    private static RunningServer With(RunningServer member, Func<SurveyedServer, SurveyedServer> change) =>
        member with { Server = change(member.Server) };

    private static RunningServer BackedUp(int id, long age) =>
        Member(id) with { Answer = Member(id).Answer with { BackupAgeSeconds = age } };

    private static RunningServer Member(int id, params string[] lines)
    {
        var given = lines.Select(line => line.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);
        Assert.Empty(given.Keys.Except(SupportedKeys.All.Select(key => key.Name)));
        var settings =
            from key in SupportedKeys.All
            let value = given.GetValueOrDefault(key.Name) ?? key.Default
            where value is not null
            select new SettingAnswer(key.Name, value, value == key.Default);
        var (directory, files) = (new DirectoryAnswer("", 0, 0, 0), new FilesAnswer(0, 0, null));
        return new(
            Tools.OwnReports.InRole($"zk{id}", id, ServerRole.Follower) with { Ensemble = Members },
            new SettingsAnswer("", null, [.. settings], [], directory, directory, files, files, ["CN=new"]));
    }
}
