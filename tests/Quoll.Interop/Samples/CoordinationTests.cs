using Quoll.Interop.Clients;
using Quoll.Interop.Recipes;

namespace Quoll.Interop.Samples;

public sealed class CoordinationTests(RecipeServers servers)
{
    [Fact]
    [Trait("server", "Apache")]
    public async Task A_system_sees_another_one_as_long_as_that_one_lives()
    {
        var zookeeper = await servers.ServersAsync();
        using var orders = Start(zookeeper, "system", "orders");
        await orders.ExpectAsync("orders is registered");
        using var billing = StartMortal(zookeeper, "system", "billing");
        await orders.ExpectAsync($"orders sees billing, process {billing.Pid}");
        await billing.ExpectAsync($"billing sees orders, process {orders.Pid}");

        billing.Suspend();
        await orders.ExpectAsync("orders no longer sees billing");
        billing.Resume();
        await orders.ExpectAsync($"orders sees billing, process {billing.Pid}");
        billing.Kill();
        await orders.ExpectAsync("orders no longer sees billing");
        await orders.FinishAsync();
    }

    [Fact]
    [Trait("server", "Apache")]
    public async Task Workers_follow_the_orders_of_the_console_even_if_they_start_later()
    {
        var zookeeper = await servers.ServersAsync();
        using var console = Start(zookeeper, "console");
        using var east = StartMortal(zookeeper, "push", "east");
        await console.ExpectAsync("worker east follows order 0: 0 a second");
        console.Send("dance");
        await console.ExpectAsync(line => line.StartsWith("Unknown command 'dance'", StringComparison.Ordinal));
        console.Send("send 3");
        await console.ExpectAsync("worker east follows order 1: 3 a second");
        await east.ExpectAsync("east pushes messages 1 to 3");

        using var west = Start(zookeeper, "push", "west");
        await console.ExpectAsync("worker west follows order 1: 3 a second");
        await west.ExpectAsync("west pushes messages 1 to 3");
        east.Kill();
        await console.ExpectAsync(line => line.StartsWith("worker east is gone", StringComparison.Ordinal));

        // The order remains when the console is gone, and another console continues.
        console.Kill();
        using var other = Start(zookeeper, "console");
        await other.ExpectAsync("worker west follows order 1: 3 a second");
        other.Send("pause");
        await other.ExpectAsync("worker west follows order 2: 0 a second");
        await west.FinishAsync();
        await other.ExpectAsync($"worker west is gone, it had pushed {LastOf(west)} messages");
        await other.FinishAsync();
    }

    [Fact]
    [Trait("server", "Apache")]
    public async Task The_console_shows_a_tasks_progress_and_whether_it_finished()
    {
        var zookeeper = await servers.ServersAsync();
        using var console = Start(zookeeper, "console");
        using var killed = StartMortal(zookeeper, "task", "backup");
        await console.ExpectAsync(line => line.StartsWith("task backup is at ", StringComparison.Ordinal));
        killed.Kill();
        await console.ExpectAsync(line => line.StartsWith("task backup stopped at ", StringComparison.Ordinal));

        using var again = Start(zookeeper, "task", "backup");
        await console.ExpectAsync(line => line.StartsWith("task backup is at ", StringComparison.Ordinal));
        await console.ExpectAsync("task backup is finished");
        Assert.Contains("backup has finished", await again.FinishAsync());
        await console.FinishAsync();
    }

    [Fact]
    public async Task The_demonstration_runs_with_one_command()
    {
        using var sample = SampleProgram.Start("Coordination");
        sample.Send("send 2");
        var awaited = new HashSet<string>
        {
            "worker west follows order 1: 2 a second", "worker east follows order 1: 2 a second", "task backup is finished",
        };
        while (awaited.Count > 0)
            awaited.Remove(await sample.ExpectAsync(awaited.Contains));
        await sample.FinishAsync();
    }

    private static ClientProgram Start(string zookeeper, string role, params string[] arguments) =>
        SampleProgram.Start("Coordination", zookeeper, role, arguments);

    private static ClientProgram StartMortal(string zookeeper, string role, params string[] arguments) =>
        SampleProgram.StartMortal("Coordination", zookeeper, role, arguments);

    private static string LastOf(ClientProgram worker) =>
        worker.Said.Last(line => line.Contains(" pushes messages ", StringComparison.Ordinal)).Split(' ')[^1];
}
