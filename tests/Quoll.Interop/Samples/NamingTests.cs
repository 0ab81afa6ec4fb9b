using Quoll.Interop.Recipes;

namespace Quoll.Interop.Samples;

public sealed class NamingTests(RecipeServers servers)
{
    [Fact]
    [Trait("server", "Apache")]
    public async Task Callers_find_instances_by_name_and_call_them_in_turn_until_they_die()
    {
        var zookeeper = await servers.ServersAsync();
        using var caller = SampleProgram.Start("Naming", zookeeper, "call", "orders");
        await caller.ExpectAsync("orders is served by 0: ");
        using var first = SampleProgram.StartMortal("Naming", zookeeper, "serve", "orders");
        using var second = SampleProgram.Start("Naming", zookeeper, "serve", "orders");
        using var stock = SampleProgram.Start("Naming", zookeeper, "serve", "stock");
        await stock.ExpectAsync(line => line.StartsWith("stock serves", StringComparison.Ordinal));
        await caller.ExpectAsync($"orders is served by 2: {Listed(first.Pid, second.Pid)}");
        await caller.ExpectAsync($"answered by process {first.Pid}");
        await caller.ExpectAsync($"answered by process {second.Pid}");

        first.Kill();
        await caller.ExpectAsync($"orders is served by 1: {second.Pid}");
        using var third = SampleProgram.Start("Naming", zookeeper, "serve", "orders");
        await caller.ExpectAsync($"orders is served by 2: {Listed(second.Pid, third.Pid)}");
        await caller.ExpectAsync($"answered by process {third.Pid}");

        // An instance that shuts down in order is removed from the list at once.
        await third.FinishAsync();
        await caller.ExpectAsync($"orders is served by 1: {second.Pid}");
        await caller.FinishAsync();
        Assert.DoesNotContain(caller.Said, line => line == $"answered by process {stock.Pid}");
    }

    [Fact]
    public async Task The_demonstration_runs_with_one_command()
    {
        using var sample = SampleProgram.Start("Naming");
        await sample.ExpectAsync(line => line.StartsWith("orders is served by 3: ", StringComparison.Ordinal));
        await sample.ExpectAsync(line => line.StartsWith("answered by process ", StringComparison.Ordinal));
        await sample.FinishAsync();
    }

    private static string Listed(params int[] pids) => string.Join(' ', pids.Select(pid => $"{pid}").Order());
}
