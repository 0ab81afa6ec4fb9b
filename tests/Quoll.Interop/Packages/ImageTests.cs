namespace Quoll.Interop.Packages;

/// <summary>The container image as charts and compose files use that of Apache's server, without a container engine.</summary>
public sealed class ImageTests(ImageRoot image)
{
    private const string Metrics = "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public async Task A_container_serves_with_the_variables_of_the_official_image_and_stops_in_time(int user)
    {
        using var lan = Ensembles.Lan.Create(1);
        string[] variables =
            ["ZOO_MY_ID=7", "ZOO_4LW_COMMANDS_WHITELIST=*", $"ZOO_CFG_EXTRA=snapCount=5000 {Metrics}", "ZOO_TICK_TIME=1000"];
        await using var container = await Container.RunAsync(image, lan.PlaceOf(1), variables, user);

        // The probes of charts, word for word.
        await container.UntilAsync("echo ruok | timeout 2 nc -w 2 localhost 2181 | grep imok");
        await container.UntilAsync("curl -s -L http://localhost:8080/commands/ruok | tr -d '\\n' | grep -E 'error.*null'");
        await container.UntilAsync("zkServer.sh status | grep 'Mode: standalone'");
        await container.UntilAsync("curl -s http://localhost:7000/metrics | grep '^znode_count'");
        Assert.Equal("[zookeeper]\n", (await container.ExecAsync("./bin/zkCli.sh ls /")).Success());
        Assert.Equal("7\nzookeeper\ntickTime=1000\nsnapCount=5000\n", (await container.ExecAsync(
            "cat /data/myid; ps -C quoll -o user:20=; grep -h -e tickTime -e snapCount /conf/zoo.cfg")).Success());

        var (code, took) = await container.StopAsync();
        Assert.Equal(0, code);
        Assert.True(took < TimeSpan.FromSeconds(5), $"stopping took {took}");
    }

    [Theory]
    [InlineData("JVMFLAGS=-Xmx1g", true)]
    [InlineData("SERVER_JVMFLAGS=-Xmx1g", false)]
    [InlineData("SERVER_JVMFLAGS=-Dzookeeper.admin.serverAddress=0.0.0.0", true)]
    [InlineData("JAVA_TOOL_OPTIONS=-Dzookeeper.admin.serverAddress=127.0.0.1", false)]
    public async Task Probes_reach_the_admin_server_unless_a_setting_moves_it(string variable, bool isReached)
    {
        using var lan = Ensembles.Lan.Create(1);
        await using var container = await Container.RunAsync(image, lan.PlaceOf(1), [variable]);
        await container.UntilAsync("wget -qO- http://127.0.0.1:8080/commands/ruok");

        var probe = await container.ExecAsync($"curl -sf http://{lan.PlaceOf(1).Address}:8080/commands/ruok");
        Assert.Equal(isReached, probe.ExitCode == 0);
    }

    [Fact]
    public async Task The_image_has_the_tools_of_charts_keeps_the_owner_of_conf_and_ignores_no_protection()
    {
        using var lan = Ensembles.Lan.Create(1);
        var start = "chown 7 /conf; exec /docker-entrypoint.sh zkServer.sh start-foreground";
        await using var container = await Container.RunAsync(image, lan.PlaceOf(1), [], command: ["sh", "-c", start]);
        await container.UntilAsync("zkServer.sh status");

        var run = await container.ExecAsync("""
            set -e
            getent hosts localhost >&2
            openssl verify -no_check_time /usr/share/ca-certificates/mozilla/Amazon_Root_CA_1.crt >&2
            stat --format=%u /conf | gzip | gunzip
            ZOO_ENABLE_AUTH=Yes /docker-entrypoint.sh true || echo $?
            ZOO_ENABLE_AUTH=No ALLOW_ANONYMOUS_LOGIN=yes /docker-entrypoint.sh true
            """);
        Assert.Equal("7\n2\n", run.Success());
    }
}
