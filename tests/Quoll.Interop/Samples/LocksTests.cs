using System.Globalization;
using Quoll.Interop.Clients;
using Quoll.Interop.Recipes;

namespace Quoll.Interop.Samples;

public sealed class LocksTests(RecipeServers servers)
{
    [Fact]
    [Trait("server", "Apache")]
    public async Task The_lock_is_granted_in_order_and_a_previous_holder_cannot_write()
    {
        var zookeeper = await servers.ServersAsync();
        using var queue = SampleProgram.Start("Locks", zookeeper, "queue");
        using var anna = SampleProgram.Start("Locks", zookeeper, "writer", "anna", "600");
        await queue.ExpectAsync("the lock's queue: anna");
        using var ben = SampleProgram.StartMortal("Locks", zookeeper, "writer", "ben", "600");
        await queue.ExpectAsync("the lock's queue: anna ben");
        using var cleo = SampleProgram.StartMortal("Locks", zookeeper, "writer", "cleo", "600");
        await queue.ExpectAsync("the lock's queue: anna ben cleo");
        var tokens = new List<long> { await HoldsAsync(anna, last: "nobody") };

        // A released lock goes to the next writer, and the previous holder queues at the end.
        anna.Send("");
        await anna.ExpectAsync("anna has written the report");
        tokens.Add(await HoldsAsync(ben, last: "anna"));
        await queue.ExpectAsync("the lock's queue: ben cleo anna");

        ben.Kill();
        tokens.Add(await HoldsAsync(cleo, last: "anna"));
        cleo.Suspend();
        tokens.Add(await HoldsAsync(anna, last: "anna"));
        await queue.ExpectAsync("the lock's queue: anna");

        // After its suspension the writer tries to write as if it still held the lock.
        cleo.Resume();
        cleo.Send("");
        var answer = await cleo.ExpectAsync(line => line.StartsWith("cleo ", StringComparison.Ordinal));
        Assert.Matches("^cleo was refused: /lock/.*-lock-[0-9]{10} is gone; the report was last written by anna$", answer);
        await queue.ExpectAsync("the lock's queue: anna cleo");
        anna.Send("");
        tokens.Add(await HoldsAsync(cleo, last: "anna"));
        Assert.Equal(tokens.Order(), tokens);
        foreach (var program in new[] { cleo, anna, queue })
            await program.FinishAsync();
    }

    [Fact]
    public async Task The_demonstration_runs_with_one_command()
    {
        using var sample = SampleProgram.Start("Locks");
        foreach (var _ in Enumerable.Range(0, 2))
            await sample.ExpectAsync(line => line.EndsWith(" has written the report", StringComparison.Ordinal));
        await sample.FinishAsync();
    }

    private static async Task<long> HoldsAsync(ClientProgram writer, string last)
    {
        var line = await writer.ExpectAsync(said => said.Contains(" holds the lock ", StringComparison.Ordinal));
        Assert.EndsWith($"; the report was last written by {last}", line, StringComparison.Ordinal);
        return long.Parse(line.Split("the token ")[1].Split(';')[0], CultureInfo.InvariantCulture);
    }
}
