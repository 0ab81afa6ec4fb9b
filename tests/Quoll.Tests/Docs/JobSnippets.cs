using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quoll.Client;
using Quoll.Jobs;
using Quoll.Recipes;
using Quoll.Testing;

namespace Quoll.Tests.Docs;

/// <summary>The code of <c>docs/program/jobs.md</c> and <c>src/Quoll.Jobs/README.md</c>.</summary>
public sealed class JobSnippets
{
    [Fact]
    public async Task The_report_is_sent_at_its_time()
    {
        var due = new DateTimeOffset(2027, 2, 5, 2, 30, 0, TimeSpan.Zero);
        var clock = new TestClock(due.AddSeconds(-5));
        await using var zk = await TestEnsemble.StartAsync(new TestEnsembleOptions { TimeProvider = clock });
        await using var client = zk.CreateClient();
        var mailer = new Mailer();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var services = builder.Services.AddSingleton(client).AddSingleton(mailer);
        services.AddScheduledJob<Report>("/jobs/report", "30 2 * * *");
        using var host = builder.Build();
        var record = await client.ExistsAndWatchAsync("/jobs/report/record");
        await host.StartAsync();
        await record.Watch.Changed.WaitAsync(TimeSpan.FromMinutes(1));

        clock.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(due, await mailer.Sent.WaitAsync(TimeSpan.FromMinutes(1)));
        await host.StopAsync();
    }

    [Fact]
    public async Task A_job_uses_the_servers_and_the_root_of_the_section()
    {
        await using var zk = await TestEnsemble.StartAsync(new TestEnsembleOptions { ListenOnLoopback = true });
        await using var client = zk.CreateClient();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ZooKeeper:ConnectionString"] = $"{zk.LoopbackConnectionString}/app";
        builder.Services.AddSingleton<Mailer>();

        builder.Services.AddZooKeeper(builder.Configuration.GetSection("ZooKeeper"));
        builder.Services.AddScheduledJob<Report>("/jobs/report", "30 2 * * *");

        using var host = builder.Build();
        var record = await client.ExistsAndWatchAsync("/app/jobs/report/record");
        await host.StartAsync();
        Assert.Equal(WatchEventKind.Created, (await record.Watch.Changed.WaitAsync(TimeSpan.FromMinutes(1))).Kind);
        await host.StopAsync();
    }

    [Fact]
    public async Task An_operator_controls_a_job_whose_options_come_from_settings()
    {
        await using var zk = await TestEnsemble.StartAsync();
        await using var client = zk.CreateClient();
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = ["--Report:TimeZone=Asia/Tokyo"] });
        builder.Services.AddSingleton(client).AddSingleton<Mailer>();
        var options = builder.Configuration.GetSection("Report").Get<JobOptions>();
        builder.Services.AddScheduledJob<Report>("/jobs/report", "30 2 * * *", options);
        builder.Services.AddHealthChecks().AddScheduledJob("/jobs/report");
        using var host = builder.Build();
        var record = await client.ExistsAndWatchAsync("/jobs/report/record");
        await host.StartAsync();
        await record.Watch.Changed.WaitAsync(TimeSpan.FromMinutes(1));

        var control = new JobControl(client, "/jobs/report");
        await control.PauseAsync();
        await control.ResumeAsync();
        JobStatus status = await control.RunNowAsync();

        Assert.Equal(status.LastDue, await host.Services.GetRequiredService<Mailer>().Sent);
        IReadOnlyList<JobRunInfo> runs = await new JobControl(client, "/jobs/report").GetRunsAsync();
        Assert.Equal(status.LastDue, Assert.Single(runs).Due);
        Assert.Equal(new TimeSpan(17, 30, 0), status.Next?.TimeOfDay);
        await host.StopAsync();
    }

    public sealed class Report(Mailer mailer) : IScheduledJob
    {
        public Task ExecuteAsync(DateTimeOffset due, LockHandle leadership, CancellationToken cancellationToken) =>
            mailer.SendReportAsync(due, cancellationToken);
    }

    public sealed class Mailer
    {
        private readonly TaskCompletionSource<DateTimeOffset> _sent = new();

        public Task<DateTimeOffset> Sent => _sent.Task;

        public async Task SendReportAsync(DateTimeOffset due, CancellationToken cancellationToken)
        {
            var file = Path.GetTempFileName();
            await File.WriteAllTextAsync(file, $"{due:u}", cancellationToken);
            File.Delete(file);
            _sent.SetResult(due);
        }
    }
}
