using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;
using Quoll.Client;
using Quoll.Extensions;
using Quoll.Jobs;
using Quoll.Recipes;
using Quoll.Tests.Recipes;

namespace Quoll.Tests.Extensions;

/// <summary>
/// A new leader waits for the settings that its host's provider has missed, and for nothing else. The provider's
/// debounce never passes here, so only a waiting leader makes it apply a change.
/// </summary>
public sealed class LeaderSettingsTests : LoopScene, IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private readonly ConfigurationManager _settings = new() { ["environment"] = "Development" };
    private readonly FakeLogger _log = new();
    private ZooKeeperConfigurationOptions _options = null!;
    private volatile bool _isCutOff;

    public void Dispose() => _settings.Dispose();

    [Theory]
    [InlineData("service")]
    [InlineData("job")]
    public async Task A_leader_begins_with_the_stored_settings_although_its_provider_connects_later(string kind)
    {
        await Admin.PutAsync("/config/Days", "365");
        _isCutOff = true;
        AddProvider();
        var seen = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddConfiguration(_settings);
        builder.Services.AddSingleton(Client).AddSingleton(seen);
        _ = kind == "job"
            ? builder.Services.AddScheduledJob<Reader>("/work", "@every_second")
            : builder.Services.AddLeaderService<Reader>("/work/leader");
        using var host = builder.Build();
        await host.StartAsync();
        await new LeaderElection(Admin, "/work/leader").ObserveLeaderAsync().FirstAsync(leader => leader is not null);
        Pass(2);
        Assert.Null(await Admin.ExistsAsync("/work/record"));

        Reconnect();
        if (kind == "job")
        {
            await using var record = new ZnodeCache(Admin, "/work/record");
            await record.ObserveAsync().FirstAsync(znode => znode is not null).AsTask().WaitAsync(Patience);
            Pass(2);
        }

        Assert.Equal("365", await seen.Task.WaitAsync(Patience));
        await host.StopAsync();
    }

    [Theory]
    [InlineData("taken")]
    [InlineData("members")]
    public async Task A_worker_begins_with_the_stored_settings_although_its_provider_connects_later(string owned)
    {
        await Admin.PutAsync("/config/Days", "365");
        await new WorkQueue(Admin, "/work").EnqueueAsync("mail"u8.ToArray());
        _isCutOff = true;
        AddProvider();
        var seen = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddConfiguration(_settings);
        builder.Services.AddSingleton(Client).AddSingleton(seen);
        _ = owned == "taken"
            ? builder.Services.AddQueueWorker<Reader>("/work")
            : builder.Services.AddPartitionWorker<Reader>("/work", 2);
        using var host = builder.Build();
        await host.StartAsync();
        await using var claims = new TreeCache(Admin, $"/work/{owned}");
        await claims.ObserveSnapshotsAsync().FirstAsync(tree => tree.Count > 1).AsTask().WaitAsync(Patience);
        Pass(2);

        Reconnect();

        Assert.Equal("365", await seen.Task.WaitAsync(Patience));
        await host.StopAsync();
    }

    [Fact]
    public async Task After_a_wait_for_settings_a_worker_that_blocks_delays_no_other()
    {
        await Admin.PutAsync("/config/Days", "365");
        _isCutOff = true;
        AddProvider();
        using var both = new CountdownEvent(2);
        await using var services = new ServiceCollection().AddSingleton<IConfiguration>(_settings).AddSingleton(both)
            .BuildServiceProvider();
        using var host = new WorkerHost<CountdownEvent>(services, Client, "/work", 0, (_, _) => Task.CompletedTask);
        var working = Task.WhenAll(host.InScopeAsync(MeetAsync, Stop), host.InScopeAsync(MeetAsync, Stop));
        Assert.Equal(2, both.CurrentCount);

        Reconnect();

        await working;

        Task MeetAsync(CountdownEvent meeting)
        {
            meeting.Signal();
            Assert.True(meeting.Wait(Patience, Stop));
            return Task.CompletedTask;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_leader_waits_for_a_change_that_the_provider_has_missed(bool keepsSession)
    {
        await Admin.PutAsync("/config/Days", "7");
        AddProvider();
        CutOff();
        await Admin.PutAsync("/config/Days", "365");
        Pass(keepsSession ? 0 : 60);
        Reconnect();
        Assert.Equal("7", _settings["Days"]);
        string? reloaded = null;
        using var listener = ((IConfiguration)_settings).GetReloadToken()
            .RegisterChangeCallback(_ => reloaded = _settings["Days"], null);

        await CatchUpAsync();

        Assert.Equal("365", reloaded);
        Assert.Empty(_log.Collector.GetSnapshot());
    }

    [Fact]
    public async Task Ordinary_changes_delay_no_leader()
    {
        await Admin.PutAsync("/config/Days", "7");
        AddProvider();
        await Admin.PutAsync("/config/Days", "365");
        Pass(1);

        AssertNoWait();
        Assert.Equal("7", _settings["Days"]);
    }

    [Theory]
    [InlineData("other:2181", false)]
    [InlineData("other:2181,server-1/app", true)]
    public void Only_a_provider_that_names_a_server_of_the_leader_counts(string servers, bool counts)
    {
        _isCutOff = true;
        AddProvider(options => options.Client.ConnectionString = servers);

        Assert.Equal(counts, !CatchUpAsync().IsCompleted);
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("rejected")]
    [InlineData("forbidden")]
    [InlineData("forbidden later")]
    public async Task Settings_that_will_not_arrive_delay_no_leader(string why)
    {
        await Admin.AddAuthAsync(Credential.Digest("admin", "secret"));
        if (why != "missing")
            await Admin.PutAsync("/config/Days", "7");
        if (why == "forbidden")
            await Admin.SetAclAsync("/config", AclEntry.Creator);
        AddProvider(options => options.Check = why == "rejected" ? _ => throw new FormatException() : null);
        if (why == "forbidden later")
        {
            await Admin.SetAclAsync("/config", AclEntry.Creator);
            CutOff();
            Pass(60);
            Reconnect();
        }

        AssertNoWait();
    }

    [Fact]
    public async Task After_a_vain_wait_no_leader_waits_until_the_provider_has_recovered()
    {
        AddProvider();
        _options.LoadTimeout = TimeSpan.FromMilliseconds(50);
        for (var outage = 1; outage <= 2; outage++)
        {
            CutOff();

            await CatchUpAsync().WaitAsync(Patience);

            AssertNoWait();
            Assert.Equal(outage, _log.Collector.Count);
            Assert.Contains("/config has not read them", _log.LatestRecord.Message, StringComparison.Ordinal);
            Reconnect();
        }
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(300_000, Traits = [Tier.Trait, Tier.Extended])]
    public async Task A_leader_waits_for_at_most_ten_seconds_of_the_real_clock(int loadTimeout)
    {
        AddProvider();
        _options.LoadTimeout = TimeSpan.FromMilliseconds(loadTimeout);
        CutOff();

        await CatchUpAsync().WaitAsync(Patience);

        Assert.Contains("within 10 s", _log.LatestRecord.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stop_ends_the_wait()
    {
        AddProvider();
        CutOff();
        var waiting = CatchUpAsync();

        StopLoops();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    private Task CatchUpAsync() => ZooKeeperConfigurationProvider.CatchUpAsync(_settings, Client, _log, Stop);

    private void AssertNoWait() => Assert.True(CatchUpAsync().IsCompletedSuccessfully);

    private void CutOff()
    {
        _isCutOff = true;
        Zk.Faults.BreakClients(Zk.Servers[0]);
        Pass(0);
    }

    private void Reconnect()
    {
        _isCutOff = false;
        Pass(10);
    }

    private void AddProvider(Action<ZooKeeperConfigurationOptions>? configure = null)
    {
        _settings.AddZooKeeper("/config", options =>
        {
            options.Client.ConnectionString = Zk.ConnectionString;
            options.Client.Adjust = own => Admin.Options with
            {
                ConnectionString = own.ConnectionString,
                Connect = (host, port, token) => _isCutOff
                    ? ValueTask.FromException<Stream>(new SocketException((int)SocketError.ConnectionRefused))
                    : Zk.ConnectAsync(host, port, token),
            };
            (options.Optional, options.Debounce) = (true, TimeSpan.FromDays(1));
            options.LoadTimeout = _isCutOff ? TimeSpan.Zero : Timeout.InfiniteTimeSpan;
            options.LoggerFactory = NullLoggerFactory.Instance;
            configure?.Invoke(options);
            _options = options;
        });
        _options.LoadTimeout = Timeout.InfiniteTimeSpan;
        Pass(0);
    }

    private sealed class Reader(IConfiguration settings, TaskCompletionSource<string?> seen)
        : ILeaderService, IScheduledJob, IQueueWorker, IPartitionWorker
    {
        public Task ExecuteAsync(WorkItem item, CancellationToken cancellationToken) =>
            Task.FromResult(seen.TrySetResult(settings["Days"]));

        public Task ExecuteAsync(PartitionLease lease, CancellationToken cancellationToken) =>
            Task.FromResult(seen.TrySetResult(settings["Days"]));

        public Task ExecuteAsync(LockHandle leadership, CancellationToken cancellationToken)
        {
            seen.TrySetResult(settings["Days"]);
            return new TaskCompletionSource().Task.WaitAsync(cancellationToken);
        }

        public Task ExecuteAsync(DateTimeOffset due, LockHandle leadership, CancellationToken cancellationToken)
        {
            seen.TrySetResult(settings["Days"]);
            return Task.CompletedTask;
        }
    }
}
