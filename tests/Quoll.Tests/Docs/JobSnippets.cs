using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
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

        Assert.Equal([due], mailer.Sent);
        await host.StopAsync();
    }

    public sealed class Report(Mailer mailer) : IScheduledJob
    {
        public Task ExecuteAsync(DateTimeOffset due, LockHandle leadership, CancellationToken cancellationToken) =>
            mailer.SendReportAsync(due, cancellationToken);
    }

    public sealed class Mailer
    {
        public List<DateTimeOffset> Sent { get; } = [];

        public Task SendReportAsync(DateTimeOffset due, CancellationToken cancellationToken)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Sent.Add(due);
            return Task.CompletedTask;
        }
    }
}
