using System.Text.Json.Nodes;
using Quoll.Interop.Packages;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Helm;

/// <summary>Checks what Helm makes of the chart and its values.</summary>
public sealed class ChartTests
{
    private const string Tls = "tls.enabled=true,tls.existingSecret=mine";

    private static readonly string[] Everything =
    [
        "tls.enabled=true,tls.issuerRef.name=ca,metrics.enabled=true,metrics.podMonitor.enabled=true",
        "backup.enabled=true,backup.bucket=s3://b/p,backup.envSecret=aws,requireSeparateNodes=false",
        "serviceAccountName=zk,backup.serviceAccountName=cloud,priorityClassName=high,podLabels.team=a",
    ];

    [Fact]
    public async Task The_linter_accepts_the_defaults_and_all_features()
    {
        (await Manifests.HelmAsync(["lint", "--strict"])).Success();
        (await Manifests.HelmAsync(["lint", "--strict"], Everything)).Success();
    }

    [Theory]
    [InlineData("replicas=1", "replicas")]
    [InlineData("networkPolicy.enabled=null", "enabled")]
    [InlineData("backup.keep=1month", "keep")]
    [InlineData("image.pullSecrets={registry}", "pullSecrets")]
    [InlineData("podAnnotations.scrape=true", "scrape")]
    [InlineData("tls.enable=true", "enable")]
    [InlineData("image.repository=", "image.repository is missing")]
    [InlineData("tls.enabled=true", "needs either")]
    [InlineData("tls.existingSecret=mine", "need tls.enabled=true")]
    [InlineData("backup.enabled=true", "needs either")]
    [InlineData("metrics.podMonitor.enabled=true", "needs metrics.enabled=true")]
    [InlineData(@"config.zookeeper\.reconfigEnabled=false", "config cannot have")]
    [InlineData(@"config.server\.4=a:1:2", "config cannot have")]
    [InlineData(@"podLabels.app\.kubernetes\.io/component=server", "podLabels cannot have")]
    [InlineData("extraEnv[0].name=POD_NAME", "extraEnv cannot have")]
    [InlineData("extraEnv[0].name=A,extraEnv[0].value=1", "string")]
    [InlineData("updateStrategy=Never", "updateStrategy")]
    [InlineData("serverLogin=yes", "serverLogin")]
    [InlineData(@"config.java\.security\.auth\.login\.config=/mine", "cannot write the servers' login")]
    public async Task Values_that_cannot_work_are_refused(string value, string why)
    {
        var run = await Manifests.HelmAsync(["template", "zk"], value);

        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains(why, run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_metrics_have_a_label_that_tells_two_releases_apart()
    {
        var chart = await Manifests.RenderAsync(Everything);

        var label = $"{Assert.Single(chart.One("PodMonitor").At("spec.podTargetLabels")!.AsArray())}";

        Assert.Equal("app.kubernetes.io/instance", label);
        Assert.NotNull(chart.One("StatefulSet").At("spec.template.metadata.labels")![label]);
    }

    [Fact]
    public async Task Selectors_find_the_servers_and_no_job()
    {
        var chart = await Manifests.RenderAsync(Everything);
        JsonNode[] jobs = [.. chart.All("Job"), chart.One("CronJob").At("spec.jobTemplate")!];
        JsonNode?[] selectors =
        [
            .. chart.All("Service").Select(service => service.At("spec.selector")),
            chart.One("PodDisruptionBudget").At("spec.selector.matchLabels"),
            chart.One("PodMonitor").At("spec.selector.matchLabels"),
            chart.One("NetworkPolicy").At("spec.podSelector.matchLabels"),
        ];

        Assert.All(selectors, selector => Assert.True(Finds(selector, chart.One("StatefulSet"))));
        Assert.All(selectors, selector => Assert.DoesNotContain(jobs, job => Finds(selector, job)));

        static bool Finds(JsonNode? selector, JsonNode owner) => selector!.AsObject().All(
            label => JsonNode.DeepEquals(label.Value, owner.At("spec.template.metadata.labels")![label.Key]));
    }

    [Fact]
    public async Task Empty_lists_of_peers_open_no_port_to_everybody()
    {
        var chart = await Manifests.RenderAsync(
            "metrics.enabled=true", """--set-json=networkPolicy={"clientsFrom":[],"metricsFrom":[]}""");

        var rules = chart.One("NetworkPolicy").Items("spec.ingress");
        Assert.Equal([1, 1], rules.Select(rule => rule.Items("from").Length));
    }

    [Theory]
    [InlineData("replicas=3", "enableSasl learnerRequireSasl serverRequireSasl")]
    [InlineData("serverLogin=send", "enableSasl learnerRequireSasl"), InlineData("serverLogin=accept", "enableSasl")]
    [InlineData("serverLogin=none", ""), InlineData("serverLogin=null", ""), InlineData(Tls, "")]
    [InlineData(@"config.quorum\.auth\.enableSasl=false", "")]
    public async Task Without_TLS_the_servers_log_in_to_each_other(string values, string keys)
    {
        var chart = await Manifests.RenderAsync(values);
        var lines = LinesOf(chart, "CHART_CONFIG");
        var variables = chart.One("StatefulSet").Items("spec.template.spec.containers")[0].Items("env");

        var expected = keys.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(key => $"quorum.auth.{key}=true");
        Assert.Equal(expected, lines.Where(line => line.EndsWith("Sasl=true", StringComparison.Ordinal)));
        Assert.Equal(keys.Length > 0, variables.Any(each => each.Text("name") == "CHART_SERVER_LOGIN"));
    }

    [Fact]
    public async Task A_new_release_protects_its_secrets_and_its_root_and_enforces_quotas()
    {
        var chart = await Manifests.RenderAsync();

        Assert.Equal("true", chart.One("Secret").Text("immutable"));
        Assert.NotEmpty(chart.One("Secret").Text("data.server-password"));
        Assert.Contains("initialRootPermissions=cdrw", LinesOf(chart, "CHART_CONFIG"));
        Assert.Contains("enforceQuota=true", LinesOf(chart, "CHART_CONFIG"));
    }

    [Fact]
    public async Task A_large_number_keeps_its_digits_and_Kubernetes_expands_no_value()
    {
        var chart = await Manifests.RenderAsync("""--set-json=config={"snapCount":4000000,"a":"$x $$ $(POD_NAME)"}""");

        Assert.Contains("snapCount=4000000", LinesOf(chart, "CHART_CONFIG"));
        Assert.Contains("a=$x $$$$ $$(POD_NAME)", LinesOf(chart, "CHART_CONFIG"));
    }

    [Fact]
    public async Task A_named_trust_store_replaces_only_its_default()
    {
        var chart = await Manifests.RenderAsync(
            [.. Everything, @"config.zookeeper\.ssl\.quorum\.trustStore\.location=/both"]);

        Assert.Equal(
            ["ssl.trustStore.location=/tls", "zookeeper.ssl.quorum.trustStore.location=/both"],
            LinesOf(chart, "CHART_CONFIG").Where(line => line.Contains("trustStore", StringComparison.Ordinal)));
        Assert.Contains("ssl.trustStore.location=/both", LinesOf(chart, "CHART_CLIENT_CONFIG"));
    }

    [Theory]
    [InlineData("tls.enabled=false", null)]
    [InlineData(Tls, "admin.portUnification=true")]
    [InlineData(Tls + ",tls.clientAuth=none", "admin.portUnification=true")]
    [InlineData(Tls + @",config.admin\.console=write", "admin.portUnification=true")]
    [InlineData(Tls + @",config.admin\.portUnification=true", "admin.portUnification=true")]
    [InlineData(Tls + @",config.admin\.portUnification=false", "admin.portUnification=false")]
    [InlineData(Tls + @",config.zookeeper\.admin\.portUnification=false", "zookeeper.admin.portUnification=false")]
    public async Task With_TLS_the_admin_port_also_speaks_HTTPS_unless_config_says_otherwise(
        string values, string? expected)
    {
        var lines = LinesOf(await Manifests.RenderAsync(values), "CHART_CONFIG");

        Assert.Equal(expected, lines.SingleOrDefault(line => line.Contains("Unification", StringComparison.Ordinal)));
        Assert.Contains("admin.serverAddress=127.0.0.1", lines);
    }

    [Theory]
    [InlineData("tls.enabled=false", "")]
    [InlineData(Tls + ",tls.clientAuth=want", "")]
    [InlineData(Tls + ",tls.clientAuth=none", "")]
    [InlineData(Tls, "Then open https://zk-quoll-0.zk-quoll-headless.shop.svc.cluster.local:8080")]
    [InlineData(Tls + ",clusterDomain=corp", "Then open https://zk-quoll-0.zk-quoll-headless.shop.svc.corp:8080")]
    [InlineData(
        Tls + @",config.admin\.portUnification=false",
        "The console needs a client certificate, and therefore admin.portUnification=true in config.")]
    public async Task The_notes_explain_the_console_if_it_needs_a_certificate(string values, string advice)
    {
        var lines = (await Manifests.NotesAsync(values)).Split('\n');

        var following = lines.SkipWhile(line => !line.StartsWith("Console: ", StringComparison.Ordinal)).ElementAt(1);
        Assert.Equal(advice, following.Trim());
    }

    [Theory]
    [InlineData(3, "30")]
    [InlineData(7, "10")]
    public async Task Clients_get_each_pods_name_and_an_update_waits_for_DNS(int replicas, string pause)
    {
        var names = Enumerable.Range(0, replicas).Select(n => $"zk-quoll-{n}.zk-quoll-headless.shop.svc.cluster.local");
        var chart = await Manifests.RenderAsync([$"replicas={replicas}"]);

        Assert.Contains($" {string.Join(":2181,", names)}:2181\n", await Manifests.NotesAsync($"replicas={replicas}"));
        Assert.Equal(pause, chart.One("StatefulSet").Text("spec.minReadySeconds"));
    }

    [Theory]
    [InlineData("17 * * * *", "3600")]
    [InlineData("17 3 * * *", "86400")]
    public async Task A_finished_backup_job_is_kept_until_the_next_run(string schedule, string seconds)
    {
        var backups = (await Manifests.RenderAsync([.. Everything, $"backup.schedule={schedule}"])).One("CronJob");

        Assert.Equal(seconds, backups.Text("spec.jobTemplate.spec.ttlSecondsAfterFinished"));
        Assert.Null(backups.At("spec")!["failedJobsHistoryLimit"]);
    }

    [Fact]
    public async Task Only_the_backups_get_their_own_service_account()
    {
        var chart = await Manifests.RenderAsync(Everything);
        JsonNode[] owners = [chart.One("StatefulSet"), chart.One("Job"), chart.One("CronJob").At("spec.jobTemplate")!];

        Assert.Equal(["zk", "zk", "cloud"], owners.Select(each => each.Text("spec.template.spec.serviceAccountName")));
    }

    [Fact]
    public async Task The_directory_of_the_chart_needs_the_tag_of_an_image()
    {
        Prerequisites.Require("helm");
        string[] render = ["template", $"{PackagingScript.Source}/packaging/helm/quoll", "--set=image.repository=q"];

        var refused = await PackagingScript.RunAsync(new("helm", render));
        var rendered = await PackagingScript.RunAsync(new("helm", [.. render, "--set=image.tag=mine"]));

        Assert.Contains("image.tag is missing", refused.Errors, StringComparison.Ordinal);
        Assert.Contains("q:mine", rendered.Success(), StringComparison.Ordinal);
    }

    private static string[] LinesOf(Manifests chart, string variable) =>
        chart.One("StatefulSet").Items("spec.template.spec.containers")[0].Items("env")
            .Single(each => each.Text("name") == variable).Text("value").Split('\n');
}
