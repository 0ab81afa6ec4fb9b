using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quoll.Samples;
using Quoll.Samples.RunOnce;

return await new Sample("A scheduled job that many hosts share.", DemonstrateAsync)
    .WithRole("host", "Take part in the job; a run takes so many seconds.", HostAsync, "name", "schedule", "seconds")
    .RunAsync(args);

static async Task HostAsync(SampleRun run)
{
    var builder = Host.CreateEmptyApplicationBuilder(null);
    builder.Logging.SetMinimumLevel(LogLevel.Warning).AddSimpleConsole(console => console.SingleLine = true);
    builder.Services.AddSingleton(run);
    builder.Services.AddZooKeeper(settings =>
    {
        settings.ConnectionString = run.ConnectionString;
        settings.SessionTimeout = run.SessionTimeout;
    });
    builder.Services.AddScheduledJob<Report>("/jobs/report", schedule: run.Arguments[1]);
    await builder.Build().RunAsync(run.Stop);
}

static async Task DemonstrateAsync(SampleRun run)
{
    foreach (var name in new[] { "a", "b", "c" })
        Console.WriteLine($"started the host {name}, process {run.Start("host", name, "@every_second", "0.5").Pid}");
    Console.WriteLine("Kill a host (kill -9), or suspend it for a while (kill -STOP, kill -CONT). Ctrl+C stops all.");
    await Task.Delay(Timeout.Infinite, run.Stop);
}
