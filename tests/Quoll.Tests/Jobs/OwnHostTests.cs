using System.Reflection;
using System.Runtime.Loader;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quoll.Jobs;
using Quoll.Recipes;

namespace Quoll.Tests.Jobs;

/// <summary>Scheduled jobs in a program that has only the abstractions of Microsoft.Extensions.Hosting.</summary>
public sealed class OwnHostTests
{
    [Fact]
    public async Task A_job_starts_without_the_assembly_of_the_generic_host()
    {
        var context = new WithoutHosting();
        var copy = context.LoadFromAssemblyPath(typeof(OwnHostTests).Assembly.Location);
        var start = copy.GetType(typeof(OwnHostTests).FullName!)!
            .GetMethod(nameof(StartJobAsync), BindingFlags.Static | BindingFlags.NonPublic)!;

        await ((Task)start.Invoke(null, null)!).WaitAsync(TimeSpan.FromMinutes(1));

        Assert.True(context.HasRefused);
    }

    private static async Task StartJobAsync()
    {
        await using var scene = await JobScene.StartAsync();
        await using var services = new ServiceCollection().AddSingleton(scene.Admin)
            .AddSingleton<IHostApplicationLifetime, Started>()
            .AddScheduledJob<Nothing>(JobScene.Path, JobScene.Daily).BuildServiceProvider();
        var job = Assert.IsAssignableFrom<BackgroundService>(Assert.Single(services.GetServices<IHostedService>()));
        var record = await scene.Admin.ExistsAndWatchAsync(JobScene.RecordPath);
        using var watch = record.Watch;

        await job.StartAsync(CancellationToken.None);

        Assert.Same(watch.Changed, await Task.WhenAny(watch.Changed, job.ExecuteTask!));
        await job.StopAsync(CancellationToken.None);
    }

    private sealed class WithoutHosting : AssemblyLoadContext
    {
        public bool HasRefused { get; private set; }

        protected override Assembly? Load(AssemblyName assemblyName)
        {
            if (assemblyName.Name == "Quoll.Jobs")
                return LoadFromAssemblyPath(typeof(JobOptions).Assembly.Location);
            if (assemblyName.Name != "Microsoft.Extensions.Hosting")
                return null;
            HasRefused = true;
            throw new FileNotFoundException(assemblyName.Name);
        }
    }

    private sealed class Started : IHostApplicationLifetime
    {
        public CancellationToken ApplicationStarted => new(canceled: true);

        public CancellationToken ApplicationStopping => default;

        public CancellationToken ApplicationStopped => default;

        public void StopApplication() => Assert.Fail("A job must not stop its application.");
    }

    private sealed class Nothing : IScheduledJob
    {
        public Task ExecuteAsync(DateTimeOffset due, LockHandle leadership, CancellationToken cancellationToken) =>
            Task.CompletedTask;
    }
}
