using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Hosting;
using Quoll.Client;
using Quoll.Extensions;
using Quoll.Recipes;
using Quoll.Tests.Recipes;

namespace Quoll.Tests.Extensions;

/// <summary>The workers and leader services of a host, and their health checks.</summary>
public sealed class WorkerHostTests : PartitionScene
{
    private const string Outbox = "/outbox";
    private const string Election = "/election";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private readonly Story _story = new();

    [Fact]
    public async Task Each_attempt_and_each_run_gets_a_scope_of_its_own()
    {
        _story.Work = _ => throw new IOException();
        await new WorkQueue(Admin, Outbox).EnqueueAsync("mail"u8.ToArray());
        using var host = await StartAsync(
            all => all.AddQueueWorker<Worker>(Outbox).AddPartitionWorker<Worker>(Path, 1));

        await UntilAsync(() => _story.Items.Count >= 2 && _story.Leases.Count >= 2, step: 0.1);
        await StopAsync(host);

        Assert.Equal(_story.Items.Count + _story.Leases.Count, _story.Disposed.Distinct().Count());
    }

    [Fact]
    public async Task A_worker_has_begun_when_its_host_has_started_so_that_a_test_can_move_the_clock()
    {
        _story.Work = _ => throw new IOException();
        await new WorkQueue(Admin, Outbox).EnqueueAsync("mail"u8.ToArray());
        for (var round = 1; round <= 20; round++)
        {
            using var host = await StartAsync(all => all.AddQueueWorker<Worker>(Outbox));
            Pass(0);
            Assert.Equal(round, _story.Items.Count);
            await StopAsync(host);
            Pass(301);
        }
    }

    [Fact]
    public async Task A_gauge_says_whether_this_process_leads()
    {
        const string Gauged = "/gauged";
        using var gauge = new MetricCollector<int>(null, Telemetry.Name, "zookeeper.election.leader");
        _story.Work = token => TakeAsync(Forever, token);
        var other = await new LeaderElection(Admin, Gauged).CampaignAsync();
        using var host = await StartAsync(all => all.AddLeaderService<Worker>(Gauged));
        await UntilAsync(() => Read() is [0]);

        await other.DisposeAsync();
        await UntilAsync(() => Read() is [1]);
        await StopAsync(host);

        Assert.Empty(Read());

        int[] Read()
        {
            gauge.RecordObservableInstruments();
            return [.. gauge.GetMeasurementSnapshot(clear: true).Where(each => each.Tags["zookeeper.path"] is Gauged)
                .Select(each => each.Value)];
        }
    }

    [Fact]
    public async Task A_host_works_on_as_many_items_at_once_as_its_concurrency_allows()
    {
        _story.Work = token => TakeAsync(Forever, token);
        for (var i = 0; i < 4; i++)
            await new WorkQueue(Admin, Outbox).EnqueueAsync("mail"u8.ToArray());
        using var host = await StartAsync(all => all.AddQueueWorker<Worker>(Outbox, concurrency: 3));

        await UntilAsync(() => _story.Items.Count == 3, step: 0.1);
        Pass(10);

        Assert.Equal(3, _story.Items.Count);
        await StopAsync(host);
    }

    [Theory]
    [InlineData(null, 100)]
    [InlineData(20, 20)]
    public async Task The_keyed_services_are_the_objects_that_the_workers_use(int? maxAttempts, int expected)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(_story).AddKeyedSingleton("second", Client)
            .AddQueueWorker<Worker>(Outbox, options: new() { MaxAttempts = maxAttempts }, key: "second")
            .AddPartitionWorker<Worker>("/replaced", 1, "me", key: "second")
            .AddQueueWorker<Worker>("/replaced", key: "second")
            .AddKeyedSingleton("/replaced", new WorkQueue(Client, "/other"))
            .AddKeyedSingleton("/replaced", new PartitionGroup(Client, Path, 3));
        _story.Work = token => TakeAsync(Forever, token);
        using var host = builder.Build();
        await host.StartAsync();
        var queue = host.Services.GetRequiredKeyedService<WorkQueue>(Outbox);

        await new WorkQueue(Admin, "/other").EnqueueAsync("mail"u8.ToArray());
        await UntilAsync(() => _story.Items.Count == 1 && _story.Leases.Count == 3, step: 0.1);

        Assert.Equal(expected, queue.Options.MaxAttempts);
        Assert.Equal("me", Assert.Single((await PartitionStatus.ReadAsync(Admin, Path)).Owners).Id);
        await StopAsync(host);
    }

    [Fact]
    public void Invalid_arguments_and_a_second_worker_for_a_path_are_refused_when_they_are_added()
    {
        var services = new ServiceCollection().AddQueueWorker<Worker>(Outbox).AddPartitionWorker<Worker>(Path, 1);

        Assert.Throws<ArgumentException>(() => services.AddQueueWorker<Worker>(Outbox));
        Assert.Throws<ArgumentException>(() => services.AddPartitionWorker<Worker>(Path, 1));
        Assert.Throws<ArgumentException>(() => services.AddQueueWorker<Worker>("other"));
        Assert.Throws<ArgumentException>(() => services.AddPartitionWorker<Worker>("/other", 1, id: "a/b"));
        Assert.Throws<ArgumentOutOfRangeException>(() => services.AddQueueWorker<Worker>("/other", concurrency: 0));
        Assert.Throws<ArgumentOutOfRangeException>(() => services.AddPartitionWorker<Worker>("/other", 0));
    }

    [Fact]
    public async Task A_stop_timeout_that_was_read_as_a_day_stops_the_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["Outbox:StopTimeout"] = "1";
        var options = builder.Configuration.GetSection("Outbox").Get<WorkQueueOptions>();
        builder.Services.AddSingleton(Client).AddQueueWorker<Worker>(Outbox, options: options);
        using var host = builder.Build();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.StartsWith("Outbox:StopTimeout", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Workers_begin_only_if_the_application_has_started_and_remind_meanwhile(bool startSucceeds)
    {
        var migration = new Migration();
        await new WorkQueue(Admin, Outbox).EnqueueAsync("mail"u8.ToArray());
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(Client).AddSingleton(_story).AddQueueWorker<Worker>(Outbox)
            .AddPartitionWorker<Worker>(Path, 1).AddHostedService(_ => migration);
        using var host = builder.Build();
        var starting = host.StartAsync();

        await UntilAsync(() => HasBegun() || (HasReminded(Outbox) && HasReminded(Path)), step: 10);
        Assert.False(HasBegun());
        migration.End(startSucceeds);

        if (startSucceeds)
            await UntilAsync(() => !_story.Items.IsEmpty && !_story.Leases.IsEmpty, step: 0.1);
        Assert.Equal(startSucceeds, await Record.ExceptionAsync(() => starting) is null);
        await StopAsync(host);
        Assert.Equal(startSucceeds, HasBegun());

        bool HasBegun() => !_story.Items.IsEmpty || !_story.Leases.IsEmpty;

        bool HasReminded(string path) => LoggedWith($"The worker at {path} still waits").Length > 0;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_leader_service_stands_only_if_the_application_has_started(bool startSucceeds)
    {
        var migration = new Migration();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(Client).AddSingleton(Client.Options.LoggerFactory!).AddSingleton(_story)
            .AddSingleton<TimeProvider>(Clock).AddLeaderService<Worker>(Election).AddHostedService(_ => migration);
        using var host = builder.Build();
        var starting = host.StartAsync();

        await UntilAsync(() => HasLed() || LoggedWith("has not joined the election").Length > 0, step: 10);
        Assert.Null(await Admin.ExistsAsync(Election));
        migration.End(startSucceeds);

        await UntilAsync(() => HasLed() || !startSucceeds, step: 0.1);
        Assert.Equal(startSucceeds, await Record.ExceptionAsync(() => starting) is null);
        await StopAsync(host);
        Assert.Equal(startSucceeds, HasLed());

        bool HasLed() => !_story.Terms.IsEmpty;
    }

    [Fact]
    public async Task A_leader_and_a_standby_leave_the_election_when_their_applications_begin_to_stop()
    {
        _story.Work = token => TakeAsync(Forever, token);
        var election = new LeaderElection(Admin, Election);
        using var leader = await StartAsync(all => all.AddLeaderService<Worker>(Election));
        await UntilAsync(() => !_story.Terms.IsEmpty);
        using var standby = await StartAsync(all => all.AddLeaderService<Worker>(Election));
        await using var candidates = new TreeCache(Admin, Election);
        await candidates.ObserveSnapshotsAsync().FirstAsync(tree => tree.Count == 3).AsTask().WaitAsync(Patience);

        foreach (var host in (IHost[])[standby, leader])
        {
            host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
            var service = host.Services.GetServices<IHostedService>().OfType<LeaderHost<Worker>>().Single();
            await UntilAsync(() => service.ExecuteTask!.IsCompleted);
        }

        await election.ObserveLeaderAsync().FirstAsync(first => first is null).AsTask().WaitAsync(Patience);
        Assert.Single(_story.Terms);
        await StopAsync(standby);
        await StopAsync(leader);
    }

    [Fact]
    public async Task The_check_of_a_group_does_not_expand_more_partitions_than_a_group_can_have()
    {
        for (var member = 0; member < 6; member++)
            await Admin.PutAsync($"{Path}/members/{member}-a", "0-99999");
        using var host = await StartAsync(all => all.AddHealthChecks().AddPartitionGroup(Path));

        var check = (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries[Path];

        Assert.Equal(HealthStatus.Degraded, check.Status);
        Assert.Matches("is unknown.*more than 500000 partitions", check.Description);
        await StopAsync(host);
    }

    [Fact]
    public async Task A_host_that_waits_to_join_reports_that_it_owns_no_partition()
    {
        const string Group = "/awaited-group";
        using var metric = new MetricCollector<int>(null, Telemetry.Name, "zookeeper.partitions");
        await using var old = await new PartitionGroup(Admin, Group, 8).JoinAsync("old");
        using var host = await StartAsync(all => all.AddPartitionWorker<Worker>(Group, 12));
        await UntilAsync(() => Logged.Count >= 1);

        Assert.Equal(["owned 0", "failing 0", "stuck 0"], Measure());
        await StopAsync(host);
        Assert.Empty(Measure());

        IEnumerable<string> Measure()
        {
            metric.RecordObservableInstruments();
            return metric.GetMeasurementSnapshot(clear: true).Where(one => one.Tags["zookeeper.path"] is Group)
                .Select(one => $"{one.Tags["zookeeper.state"]} {one.Value}");
        }
    }

    [Fact]
    public async Task All_workers_stop_when_the_application_begins_to_stop()
    {
        _story.Work = token => TakeAsync(Forever, token);
        using var host = await StartAsync(
            all => all.AddQueueWorker<Worker>(Outbox).AddPartitionWorker<Worker>(Path, 2));
        await UntilAsync(() => _story.Leases.Count == 2);

        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        var workers = host.Services.GetServices<IHostedService>().OfType<BackgroundService>().ToArray();
        await UntilAsync(() => workers.Count(worker => worker.ExecuteTask!.IsCompleted) == 2);
        Assert.Empty((await PartitionStatus.ReadAsync(Admin, Path)).Owners);
        await StopAsync(host);
    }

    [Fact]
    public async Task A_host_with_another_number_of_partitions_says_why_it_waits_and_takes_over_later()
    {
        _story.Work = token => TakeAsync(Forever, token);
        var old = Start("old", 8);
        using var host = await StartAsync(all => all.AddPartitionWorker<Worker>(Path, 12));

        await UntilAsync(() => Logged.Count >= 2, step: 0.1);
        Assert.All(Logged, entry => Assert.Contains("use 8 partitions", entry.Message, StringComparison.Ordinal));
        Assert.Equal(8, old.Leases.Count(lease => !lease.Revoked.IsCancellationRequested));
        StopMember(old);

        await UntilAsync(() => _story.Leases.Count == 12, step: 0.1);
        await StopAsync(host);
    }

    [Fact]
    public async Task A_consumer_that_an_acl_refuses_retries_until_it_is_admitted()
    {
        await Admin.AddAuthAsync(Credential.Digest("admin", "secret"));
        await Admin.CreateAsync(Outbox, "", new CreateOptions { Acl = AclEntry.Creator });
        await new WorkQueue(Admin, Outbox).EnqueueAsync("mail"u8.ToArray());
        using var host = await StartAsync(all => all.AddQueueWorker<Worker>(Outbox));
        await UntilAsync(() => Logged.Count >= 2, step: 0.1);

        await Client.AddAuthAsync(Credential.Digest("admin", "secret"));

        await UntilAsync(() => _story.Items.Count == 1, step: 0.1);
        await StopAsync(host);
    }

    [Fact]
    public async Task The_checks_are_degraded_during_an_alert_and_name_no_message_of_an_exception()
    {
        _story.Work = _ => throw new IOException("password=secret");
        using var host = await StartAsync(all => all.AddQueueWorker<Worker>(Outbox).AddPartitionWorker<Worker>(Path, 1)
            .AddHealthChecks().AddWorkQueue(Outbox).AddPartitionGroup(Path).AddWorkQueue("/unused")
            .AddPartitionGroup("/empty", name: "other", failureStatus: HealthStatus.Unhealthy));
        await new WorkQueue(Admin, Outbox).EnqueueAsync("mail"u8.ToArray());
        await UntilAsync(() => _story.Items.Count >= 6 && _story.Leases.Count >= 4, step: 0.1);

        var checks = (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries;

        Assert.All([checks[Outbox], checks[Path]], check =>
        {
            Assert.Equal(HealthStatus.Degraded, check.Status);
            Assert.Contains("needs attention. failing: ", check.Description, StringComparison.Ordinal);
            Assert.DoesNotContain("secret", check.Description, StringComparison.Ordinal);
        });
        Assert.Equal(HealthStatus.Healthy, checks["/unused"].Status);
        Assert.Equal(HealthStatus.Unhealthy, checks["other"].Status);
        await StopAsync(host);
    }

    private async Task<IHost> StartAsync(Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        add(builder.Services.AddSingleton(Client).AddSingleton(_story));
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private async Task StopAsync(IHost host)
    {
        var stopping = host.StopAsync();
        await UntilAsync(() => stopping.IsCompleted, step: 0.1);
        await stopping;
    }

    // A host starts its workers on the thread pool, for which the test's clock does not wait.
    private async Task UntilAsync(Func<bool> holds, double step = 0)
    {
        for (var began = Stopwatch.GetTimestamp(); !holds(); await Task.Run(() => Pass(step)))
            Assert.True(Stopwatch.GetElapsedTime(began) < Patience, "The condition has not come true.");
    }

    private sealed class Migration : IHostedService
    {
        private readonly TaskCompletionSource<bool> _succeeded = new();

        public void End(bool succeeds) => _succeeded.SetResult(succeeds);

        public async Task StartAsync(CancellationToken cancellationToken)
        {
            if (!await _succeeded.Task)
                throw new IOException("The migration has failed.");
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Story
    {
        public Func<CancellationToken, Task> Work { get; set; } = _ => Task.CompletedTask;

        public ConcurrentQueue<WorkItem> Items { get; } = [];

        public ConcurrentQueue<PartitionLease> Leases { get; } = [];

        public ConcurrentQueue<LockHandle> Terms { get; } = [];

        public ConcurrentQueue<Worker> Disposed { get; } = [];
    }

    private sealed class Worker(Story story) : IQueueWorker, IPartitionWorker, ILeaderService, IDisposable
    {
        public Task ExecuteAsync(WorkItem item, CancellationToken cancellationToken)
        {
            story.Items.Enqueue(item);
            return story.Work(cancellationToken);
        }

        public Task ExecuteAsync(PartitionLease lease, CancellationToken cancellationToken)
        {
            story.Leases.Enqueue(lease);
            return story.Work(cancellationToken);
        }

        public Task ExecuteAsync(LockHandle leadership, CancellationToken cancellationToken)
        {
            story.Terms.Enqueue(leadership);
            return story.Work(cancellationToken);
        }

        public void Dispose() => story.Disposed.Enqueue(this);
    }
}
