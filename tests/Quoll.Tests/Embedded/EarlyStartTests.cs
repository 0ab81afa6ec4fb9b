using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Quoll.Client;
using Quoll.Embedded;
using Quoll.Extensions;
using Quoll.Server;

#pragma warning disable QUOLL002 // These are the tests of the experimental methods.

namespace Quoll.Tests.Embedded;

/// <summary>A provider of configuration starts the embedded server, and the host adopts that server.</summary>
[Trait(Tier.Trait, Tier.Extended)]
public sealed class EarlyStartTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("quoll-");
    private readonly int _port = FreePort();

    public void Dispose() => _data.Delete(recursive: true);

    // A host validates its options before it creates its services.
    [Fact]
    public async Task Options_that_are_validated_at_the_start_have_the_stored_settings()
    {
        await StoreAsync("/config/Currency", "CHF");
        var builder = WithProvider(NewBuilder());
        Assert.Equal("CHF", builder.Configuration["Currency"]);
        builder.Services.AddOptions<Shop>().Bind(builder.Configuration).ValidateDataAnnotations().ValidateOnStart();
        using var host = builder.Build();

        await host.StartAsync();

        Assert.Equal("CHF", host.Services.GetRequiredService<IOptions<Shop>>().Value.Currency);
    }

    [Fact]
    public void A_provider_without_an_address_that_precedes_the_server_is_refused_with_the_builders_that_work()
    {
        var refusal = Assert.Throws<ArgumentException>(() => new HostBuilder()
            .ConfigureAppConfiguration(sources => sources.AddZooKeeper("/config", options => options.Optional = true))
            .ConfigureServices((host, services) => services.AddQuollServer(host.Configuration.GetSection("Quoll")))
            .Build());

        Assert.Matches("AddQuollServer first.*WebApplicationBuilder.*HostApplicationBuilder", refusal.Message);
    }

    [Fact]
    public async Task Early_lines_of_the_server_wait_for_the_log_of_the_host()
    {
        var logged = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var logs = LoggerFactory.Create(
            log => log.AddFakeLogging(fake => fake.OutputSink = line => logged.TrySetResult(line)));
        using var early = new QueuedLoggers();
        early.CreateLogger("Quoll.Server").ConfigWarning("an early line");

        early.WriteTo(logs);

        Assert.Contains("an early line", await logged.Task.WaitAsync(Patience), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_host_that_never_runs_still_logs_for_the_server_and_stops_it()
    {
        var lines = new ConcurrentQueue<string>();
        var tool = WithProvider(NewBuilder());
        tool.Logging.AddFakeLogging(fake => fake.OutputSink = lines.Enqueue);

        tool.Build().Dispose();

        Assert.Contains(lines, line => line.Contains("stopped cleanly", StringComparison.Ordinal));
        using var service = WithProvider(NewBuilder()).Build();
        await service.StartAsync();
    }

    [Fact]
    public async Task A_tool_beside_the_service_takes_the_copy_and_cannot_run()
    {
        await StoreAsync("/config/Currency", "CHF");
        using var service = WithProvider(NewBuilder()).Build();

        using var tool = WithProvider(NewBuilder()).Build();

        Assert.Equal("CHF", tool.Services.GetRequiredService<IConfiguration>()["Currency"]);
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => tool.StartAsync());
        Assert.Contains("server cannot start", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_copy_a_tool_beside_the_service_continues_only_in_development()
    {
        using var service = NewBuilder().Build();
        await service.StartAsync();

        var refusal = Assert.Throws<InvalidOperationException>(() => WithProvider(NewBuilder()));
        using var tool = WithProvider(NewBuilder("environment=Development")).Build();

        Assert.Matches("(?s)no later source has one of its keys.*server cannot start", refusal.Message);
        Assert.Null(tool.Services.GetRequiredService<IConfiguration>()["Currency"]);
    }

    // These are the names that 0.2.2020 gave, and a member that restarts without a quorum needs its copy.
    [Theory]
    [InlineData("", "settings-5BB81551F2C7383D.json")]
    [InlineData("/", "settings-5BB81551F2C7383D.json")]
    [InlineData("/shop", "settings-94F303AC025AD40C.json")]
    public void The_copy_keeps_its_name(string chroot, string name)
    {
        using var host = WithProvider(NewBuilder($"ZooKeeper:ConnectionString={chroot}")).Build();

        Assert.Equal(name, Assert.Single(_data.GetFiles("settings-*")).Name);
    }

    [Theory]
    [InlineData("Quoll:maxClientCnxns=7", "Quoll:maxClientCnxns was set after")]
    [InlineData("Quoll:preAllocSize=128", "Quoll:preAllocSize was set after")]
    [InlineData("ZooKeeper:ConnectionString=/shop", "/shop'")]
    [InlineData("ZooKeeper:ConnectionString=127.0.0.1:1", "the client uses '127.0.0.1:1'")]
    [InlineData("ZooKeeper:Digest=bob:new", "without the client's login")]
    [InlineData("ZooKeeper:Sasl=bob:secret", "without the client's login")]
    [InlineData("ZooKeeper:Tls=true", "without the client's TLS")]
    public void The_host_is_not_built_if_the_early_start_has_lacked_a_setting(string late, string message)
    {
        var builder = WithProvider(NewBuilder("ZooKeeper:Digest=bob:old"));
        builder.Configuration.AddCommandLine([late]);

        var refusal = Assert.Throws<InvalidOperationException>(builder.Build);

        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_late_key_is_reported_before_the_refusal_of_the_server()
    {
        var builder = WithProvider(NewBuilder("environment=Development", "Quoll:tickTime=soon"));
        builder.Configuration.AddCommandLine(["Quoll:tickTime=2000"]);
        using var host = builder.Build();

        var ofClient = Assert.Throws<InvalidOperationException>(host.Services.GetRequiredService<ZooKeeperClient>);
        var ofHost = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.StartsWith("Quoll:tickTime was set after", ofClient.Message, StringComparison.Ordinal);
        Assert.Equal(ofClient.Message, ofHost.Message);
    }

    [Fact]
    public async Task Repeated_keys_and_stored_keys_and_a_login_of_the_provider_do_not_stop_the_start()
    {
        await StoreAsync("/config/Quoll/maxClientCnxns", "70");
        var builder = WithProvider(NewBuilder(), options => options.Client.Digest = "reader:secret");
        builder.Configuration.AddCommandLine(["QUOLL:PREALLOCSIZE=64", "ZooKeeper:Digest=bob:secret"]);
        using var host = builder.Build();

        await host.StartAsync();

        // A later change of the section is for a reload.
        builder.Configuration["Quoll:tickTime"] = "1000";
        var settings = host.Services.GetRequiredService<IOptionsFactory<ZooKeeperSettings>>();
        Assert.Equal($"127.0.0.1:{_port}", settings.Create(Options.DefaultName).ConnectionString);
    }

    [Fact]
    public async Task Both_health_checks_are_degraded_while_the_settings_are_refused_and_do_not_quote_them()
    {
        var builder = WithProvider(NewBuilder(), options => options.Check = stored => stored.GetValue<int>("Limit"));
        builder.Services.AddHealthChecks().AddQuollServer().AddZooKeeper();
        using var host = builder.Build();
        await host.StartAsync();
        var client = host.Services.GetRequiredService<ZooKeeperClient>();

        await client.PutAsync("/config/Limit", "secret");

        Assert.All(await UntilAllAsync(HealthStatus.Degraded), entry =>
        {
            Assert.Contains("below /config were refused", entry.Description, StringComparison.Ordinal);
            Assert.DoesNotContain("secret", entry.Description, StringComparison.Ordinal);
        });
        await client.PutAsync("/config/Limit", "10");
        await UntilAllAsync(HealthStatus.Healthy);

        async Task<IEnumerable<HealthReportEntry>> UntilAllAsync(HealthStatus status)
        {
            using var limit = new CancellationTokenSource(Patience);
            var checks = host.Services.GetRequiredService<HealthCheckService>();
            for (; ; await client.SyncAsync("/", limit.Token))
            {
                var entries = (await checks.CheckHealthAsync(limit.Token)).Entries.Values;
                if (entries.Count(entry => entry.Status == status) == 2)
                    return entries;
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_temporary_container_with_a_client_does_not_stop_the_server_of_the_host(bool hasProvider)
    {
        var builder = hasProvider ? WithProvider(NewBuilder()) : NewBuilder();
        await using (var temporary = builder.Services.BuildServiceProvider())
            await temporary.GetRequiredService<ZooKeeperClient>().PutAsync("/early", "");
        using var host = builder.Build();

        await host.StartAsync();

        var client = host.Services.GetRequiredService<ZooKeeperClient>();
        await Assert.ThrowsAsync<NodeExistsException>(() => client.CreateAsync("/early").AsTask());
    }

    [Fact]
    public void No_host_is_built_with_a_server_that_another_container_has_stopped()
    {
        var builder = WithProvider(NewBuilder());
        using (var temporary = builder.Services.BuildServiceProvider())
            _ = temporary.GetRequiredService<IOptions<HostOptions>>().Value;

        var refusal = Assert.Throws<InvalidOperationException>(builder.Build);

        Assert.Contains("Remove the call of BuildServiceProvider", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_root_from_Adjust_is_added_to_the_address_of_the_server()
    {
        await StoreAsync("/app/config/Currency", "CHF");

        var builder = await Task.Run(() => WithProvider(
            NewBuilder(), options => options.Client.Adjust = client => client with { ConnectionString = "/app" }))
            .WaitAsync(Patience);

        using var host = builder.Build();
        await host.StartAsync();
        Assert.Equal("CHF", builder.Configuration["Currency"]);
    }

    [Fact]
    public async Task A_member_that_waits_for_closed_settings_advises_an_earlier_login()
    {
        await StoreAsync("/config/Currency", "CHF");
        using (var earlier = NewBuilder("ZooKeeper:Digest=bob:secret").Build())
            await earlier.Services.GetRequiredService<ZooKeeperClient>().SetAclAsync("/config", AclEntry.Creator);
        var logged = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var logs = LoggerFactory.Create(log => log.AddFakeLogging(fake => fake.OutputSink = line =>
        {
            if (line.Contains("does not start", StringComparison.Ordinal))
                logged.TrySetResult(line);
        }));

        var waiting = Task.Run(() => WithProvider(NewBuilder(), options => options.LoggerFactory = logs));

        var message = await logged.Task.WaitAsync(Patience);
        await using var owner = new ZooKeeperClient(new ZooKeeperClientOptions
        {
            ConnectionString = $"127.0.0.1:{_port}",
            Credentials = [Credential.Digest("bob", "secret")],
        });
        await owner.SetAclAsync("/config", AclEntry.Open);
        using var host = (await waiting.WaitAsync(Patience)).Build();
        Assert.Matches("before Configuration.AddZooKeeper.*options.Client", message);
    }

    private static int FreePort()
    {
        using var probe = new TcpListener(IPAddress.Loopback, 0);
        probe.Start();
        return ((IPEndPoint)probe.LocalEndpoint).Port;
    }

    private static HostApplicationBuilder WithProvider(
        HostApplicationBuilder builder, Action<ZooKeeperConfigurationOptions>? configure = null)
    {
        builder.Configuration.AddZooKeeper("/config", options =>
        {
            (options.Optional, options.LoadTimeout) = (true, Patience);
            options.LoggerFactory = NullLoggerFactory.Instance;
            configure?.Invoke(options);
        });
        return builder;
    }

    private HostApplicationBuilder NewBuilder(params string[] settings)
    {
        string[] arguments =
        [
            $"Quoll:dataDir={_data.FullName}", $"Quoll:clientPort={_port}", "Quoll:preAllocSize=64",
            "Quoll:standaloneEnabled=true", .. settings,
        ];
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { Args = arguments });
        builder.Services.AddQuollServer(builder.Configuration.GetSection("Quoll"));
        builder.Services.AddZooKeeper(builder.Configuration.GetSection("ZooKeeper"));
        return builder;
    }

    private async Task StoreAsync(string path, string value)
    {
        using var host = NewBuilder().Build();
        await host.Services.GetRequiredService<ZooKeeperClient>().PutAsync(path, value);
    }

    private sealed class Shop
    {
        [RegularExpression("CHF")]
        public string Currency { get; set; } = "EUR";
    }
}
