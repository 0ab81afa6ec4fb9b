using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quoll.Extensions;
using Quoll.Recipes;

namespace Quoll.Interop.Frameworks;

/// <summary>Runs in its own process: leads, and blocks its thread pool at the first line of input.</summary>
internal sealed class HungHostProgram(TaskCompletionSource<CancellationToken> term) : ILeaderService
{
    /// <summary>The argument that starts this program instead of the tests.</summary>
    public const string Verb = "hang-a-host";

    /// <summary>The main thread waits only by blocking.</summary>
    public static int Run(string address)
    {
        var (builder, term) = (Host.CreateEmptyApplicationBuilder(null), new TaskCompletionSource<CancellationToken>());
        builder.Services.AddSingleton(term).AddZooKeeper(settings => settings.ConnectionString = address)
            .AddZooKeeperServiceInstance("orders", Locate)
            .AddZooKeeperLeaderService<HungHostProgram>("master", "/masters", adjust: Locate)
            .AddHealthChecks().StepAsideWhenUnhealthy();
        builder.Build().Start();
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(term.Task.Result);
        Console.ReadLine();

        // The pool does not notice this kind of wait, and adds only about two threads a second.
        var released = new ManualResetEvent(false);
        for (var i = 0; i < 2000; i++)
            ThreadPool.QueueUserWorkItem(_ => released.WaitOne());
        linked.Token.WaitHandle.WaitOne();
        Console.WriteLine("ok lost");
        Console.ReadLine();
        released.Set();
        Console.ReadLine();
        return 0;

        static ServiceInstance Locate(ServiceInstance instance) => instance with { Address = "hung", Port = 1 };
    }

    public Task ExecuteAsync(LockHandle leadership, CancellationToken cancellationToken)
    {
        term.TrySetResult(cancellationToken);
        return new TaskCompletionSource().Task.WaitAsync(cancellationToken);
    }
}
