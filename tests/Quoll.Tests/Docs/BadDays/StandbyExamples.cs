using Medallion.Threading;
using Quoll.Client;
using Quoll.Recipes;
using Quoll.Threading;

namespace Quoll.Tests.Docs.BadDays;

/// <summary>An example that holds its lock briefly. Its faults come while another program holds the lock.</summary>
public abstract class StandbyExample(string path) : Example
{
    private LockHandle? _rival;

    protected override Reaction On(BadDay day) => day switch
    {
        BadDay.EarlyStart or BadDay.Outage => Reaction.Throws<ConnectionLossException>(),
        BadDay.DeletedPath => Reaction.Returns,
        _ => base.On(day),
    };

    protected override async Task ArrangeAsync() => _rival = await new DistributedLock(Other, path).AcquireAsync();

    protected override Task<bool> IsWorkingAsync() => HasZnodeBelowAsync(path);

    protected override async Task<Reaction> FinishAsync()
    {
        await _rival!.DisposeAsync();
        return Reaction.Returns;
    }

    /// <summary>A console program needs no token, because a stop ends its process, and with it the client.</summary>
    protected static async Task RunAsProcessAsync(ZooKeeperClient client, Task program, CancellationToken stop)
    {
        await using (client)
            await program.WaitAsync(stop);
    }
}

public sealed class FirstProgramExample() : StandbyExample("/locks/report")
{
    protected override Task RunAsync(ZooKeeperClient client, CancellationToken stop) =>
        RunAsProcessAsync(client, MainAsync(client), stop);

    private static async Task MainAsync(ZooKeeperClient client)
    {
        var theLock = new DistributedLock(client, "/locks/report");

        await using var held = await theLock.AcquireAsync();
        Console.WriteLine($"{held.Path} is ours, in session {held.Session}, with the token {held.FencingToken}.");

        await held.Fenced.PutAsync("/report", "written under the lock");   // refused if the lock is lost
    }
}

public sealed class LockProviderExample() : StandbyExample("/locks/report")
{
    protected override Task RunAsync(ZooKeeperClient client, CancellationToken stop) =>
        RunAsProcessAsync(client, MainAsync(client), stop);

    private static async Task MainAsync(ZooKeeperClient client)
    {
        IDistributedLockProvider locks = new ZooKeeperLockProvider(client);
        await using var held = await locks.AcquireLockAsync("report");
    }
}

public sealed class PassedHandleExample() : StandbyExample("/locks/invoices")
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        await using LockHandle held = await new DistributedLock(client, "/locks/invoices").AcquireAsync(stop);
        await SaveInvoiceAsync(held, 7);
        await SaveInvoiceAsync(held, 8);

        // The parameter shows that the caller must hold the lock. Only the caller disposes of the handle.
        static async Task SaveInvoiceAsync(LockHandle held, int number) =>
            await held.Fenced.CreateConfirmedAsync($"/invoice-{number}", "open", cancellationToken: held.Lost);
    }
}

public sealed class EndpointExample() : StandbyExample("/locks/order-7")
{
    protected override Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var app = new Routes();

        app.MapPost("/orders/{id:int}/ship", async (int id, ZooKeeperClient client, CancellationToken stop) =>
        {
            await using var held = await new DistributedLock(client, $"/locks/order-{id}").AcquireAsync(stop);
            return $"order {id} is ours, with the token {held.FencingToken}";
        });

        return app["/orders/{id:int}/ship"](7, client, stop);
    }

    private sealed class Routes : Dictionary<string, Func<int, ZooKeeperClient, CancellationToken, Task<string>>>
    {
        public void MapPost(string route, Func<int, ZooKeeperClient, CancellationToken, Task<string>> handler) =>
            Add(route, handler);
    }
}
