using Quoll.Interop.Clients;
using Quoll.Interop.Recipes;

namespace Quoll.Interop.Samples;

public sealed class QueuesTests(RecipeServers servers)
{
    [Fact]
    [Trait("server", "Apache")]
    public async Task Items_are_completed_in_order_and_another_consumer_gets_those_of_a_dead_or_frozen_one()
    {
        var zookeeper = await servers.ServersAsync();
        using var producer = Start(zookeeper, "produce", "anna", "40");
        using var dying = StartMortal(zookeeper, "consume", "dying", "600");
        await dying.ExpectAsync("dying takes anna-001");
        using var freezing = StartMortal(zookeeper, "consume", "freezing", "600");
        await freezing.ExpectAsync("freezing takes anna-002");

        // The items of the two other consumers stay in the queue until this one can complete them.
        using var able = Start(zookeeper, "consume", "able", "0");
        await able.ExpectAsync("able has processed anna-040");
        await producer.ExpectAsync("anna-040 was added");
        dying.Kill();
        await able.ExpectAsync("able has processed anna-001");
        freezing.Suspend();
        await able.ExpectAsync("able has processed anna-002");
        freezing.Resume();
        await freezing.ExpectAsync("freezing has lost anna-002: another consumer gets it");

        await freezing.FinishAsync();
        var completed = (await able.FinishAsync())
            .Where(line => line.Contains(" has processed ", StringComparison.Ordinal));
        Assert.Equal([.. Enumerable.Range(3, 38), 1, 2], completed.Select(line => int.Parse(line.Split('-')[1])));
    }

    [Fact]
    [Trait("server", "Apache")]
    public async Task A_group_starts_when_it_is_complete_and_the_next_one_when_all_members_have_left()
    {
        var zookeeper = await servers.ServersAsync();
        using var first = new Gathering(zookeeper, "anna", "ben", "cleo");
        var begun = await first.BegunAsync();
        using var next = new Gathering(zookeeper, "dan", "eva", "finn");
        foreach (var guest in first.Guests)
            await guest.FinishAsync();
        Assert.Equal(["anna", "ben", "cleo"], begun.Order());
        Assert.Equal(["dan", "eva", "finn"], (await next.BegunAsync()).Order());
    }

    [Fact]
    public async Task The_demonstration_runs_with_one_command()
    {
        using var sample = SampleProgram.Start("Queues");

        // The queues are independent, so either can be first.
        List<string> awaited = [" has processed ", " starts as number 4 of 4: "];
        while (awaited.Count > 0)
            awaited.RemoveAll((await sample.ExpectAsync(line => awaited.Exists(line.Contains))).Contains);
        await sample.FinishAsync();
    }

    private static ClientProgram Start(string zookeeper, string role, params string[] arguments) =>
        SampleProgram.Start("Queues", zookeeper, role, arguments);

    private static ClientProgram StartMortal(string zookeeper, string role, params string[] arguments) =>
        SampleProgram.StartMortal("Queues", zookeeper, role, arguments);

    private sealed class Gathering(string zookeeper, params string[] names) : IDisposable
    {
        public List<ClientProgram> Guests { get; } = [.. names.Select(name => Start(zookeeper, "gather", name, $"{names.Length}"))];

        /// <summary>Returns the members in their order, after checking that all members print the same list.</summary>
        public async Task<string[]> BegunAsync()
        {
            var lists = new string[names.Length];
            foreach (var guest in Guests)
            {
                var line = await guest.ExpectAsync(said => said.Contains(" starts as number ", StringComparison.Ordinal));
                lists[int.Parse(line.Split(' ')[4]) - 1] = line.Split(": ")[1];
            }

            return Assert.Single(lists.Distinct()).Split(' ');
        }

        public void Dispose() => Guests.ForEach(guest => guest.Dispose());
    }
}
