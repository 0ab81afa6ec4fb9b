using Quoll.Interop.Clients;
using Quoll.Interop.Recipes;

namespace Quoll.Interop.Samples;

public sealed class MasterElectionTests(RecipeServers servers)
{
    [Fact]
    [Trait("server", "Apache")]
    public async Task One_of_the_candidates_for_one_znode_is_the_master_until_it_dies_or_is_suspended() =>
        await DieAndStandStillAsync(await servers.ServersAsync(), "one-node");

    [Fact]
    [Trait("server", "Apache")]
    public async Task The_first_candidate_in_a_queue_is_the_master_until_it_dies_or_is_suspended() =>
        await DieAndStandStillAsync(await servers.ServersAsync(), "queue");

    [Fact]
    [Trait("server", "Apache")]
    public async Task The_operator_can_name_the_master_until_the_choice_is_removed()
    {
        var zookeeper = await servers.ServersAsync();
        foreach (var way in new[] { "one-node", "queue" })
        {
            using var anna = Start(zookeeper, "stand", way, "anna");
            await anna.ExpectAsync(IsMaster("anna"));
            using var ben = StartMortal(zookeeper, "stand", way, "ben");
            await ben.ExpectAsync("ben is a candidate");

            await OrderAsync("the operator has named ben", "appoint", way, "ben");
            await anna.ExpectAsync("anna withdraws: the operator has named ben");
            await ben.ExpectAsync(IsMaster("ben"));

            // The operator's choice remains in force even if the named process is dead.
            ben.Kill();
            await OrderAsync("the operator has named clara", "appoint", way, "clara");
            await OrderAsync("the election decides again", "dismiss", way);
            await anna.ExpectAsync("anna is a candidate");
            await anna.ExpectAsync(IsMaster("anna"));
            await anna.FinishAsync();
        }

        async Task OrderAsync(string done, string role, params string[] arguments)
        {
            using var order = Start(zookeeper, role, arguments);
            await order.ExpectAsync(done);
            await order.FinishAsync();
        }
    }

    [Fact]
    public async Task The_demonstration_runs_with_one_command()
    {
        using var sample = SampleProgram.Start("MasterElection");
        var awaited = new HashSet<string> { "one-node", "queue" };
        while (awaited.Count > 0)
        {
            var line = await sample.ExpectAsync(line => line.Contains(" writes from entry ", StringComparison.Ordinal));
            awaited.Remove(line.Split(':')[0]);
        }

        await sample.FinishAsync();
    }

    private static async Task DieAndStandStillAsync(string zookeeper, string way)
    {
        using var watcher = Start(zookeeper, "watch", way);
        using var anna = StartMortal(zookeeper, "stand", way, "anna");
        await watcher.ExpectAsync(IsWriter("anna"));
        using var ben = StartMortal(zookeeper, "stand", way, "ben");
        await ben.ExpectAsync("ben is a candidate");
        anna.Kill();
        await watcher.ExpectAsync(IsWriter("ben"));

        // A suspended master continues to write as if it still were the master; the server must refuse that.
        using var clara = Start(zookeeper, "stand", way, "clara");
        await clara.ExpectAsync("clara is a candidate");
        ben.Suspend();
        await watcher.ExpectAsync(IsWriter("clara"));
        ben.Resume();
        await ben.ExpectAsync(line => line.StartsWith("ben is no longer the master; entry ", StringComparison.Ordinal));

        // It becomes a candidate again, and later the master.
        await clara.FinishAsync();
        await watcher.ExpectAsync(IsWriter("ben"));
        await ben.FinishAsync();
        await watcher.FinishAsync();
        Assert.Equal(["anna", "ben", "clara", "ben"], watcher.Said.Select(line => line.Split(' ')[1]));
    }

    private static ClientProgram Start(string zookeeper, string role, params string[] arguments) =>
        SampleProgram.Start("MasterElection", zookeeper, role, arguments);

    private static ClientProgram StartMortal(string zookeeper, string role, params string[] arguments) =>
        SampleProgram.StartMortal("MasterElection", zookeeper, role, arguments);

    private static Func<string, bool> IsMaster(string name) => line => line.StartsWith($"{name} is the master", StringComparison.Ordinal);

    private static Func<string, bool> IsWriter(string name) => line => line.Contains($": {name} writes from ", StringComparison.Ordinal);
}
