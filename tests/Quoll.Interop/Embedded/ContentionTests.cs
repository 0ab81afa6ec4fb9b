using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Embedded;

/// <summary>Applications with embedded servers compete for a lock while their processes are in trouble.</summary>
[Trait("server", "Quoll")]
public sealed class ContentionTests : IDisposable
{
    private readonly LockJournal _journal = new();

    public void Dispose() => _journal.Dispose();

    [Fact]
    public async Task One_copy_holds_the_lock_through_collections_a_freeze_a_rolling_restart_and_a_kill()
    {
        await using var ensemble = await EnsembleRun.StartAsync(Application.Three with
        {
            Environment = _ => new Dictionary<string, string> { ["ZooKeeper__SessionTimeout"] = "00:00:15" },
        });
        await Task.WhenAll(ensemble.Servers.Select(_journal.JoinAsync));
        await HeldByAsync(3);

        var leader = await LeaderAsync();
        await leader.CallAsync("/fill");
        await leader.CallAsync("/collect");
        await HeldByAsync(3);

        leader = await LeaderAsync();
        leader.Suspend();
        await ensemble.AgreeAsync([.. ensemble.Servers.Except([leader])]);
        leader.Resume();
        await HeldByAsync(3);

        foreach (var copy in ensemble.Servers)
        {
            Assert.Equal(0, await copy.StopAsync());
            await HeldByAsync(2);
            copy.Begin();
            await _journal.JoinAsync(copy);
            await HeldByAsync(3);
        }

        leader = await LeaderAsync();
        await Task.WhenAll(ensemble.Servers.Except([leader]).Select(copy => copy.CallAsync("/block/500")));
        leader.Kill();
        await HeldByAsync(2);

        Task HeldByAsync(int copies) => _journal.UntilHeldByAsync(copies, () => ensemble.Output);

        Task<ServerProcess> LeaderAsync() => Deadline.PollAsync(Application.Patience, "a leader", async () =>
        {
            var modes = await Task.WhenAll(ensemble.Servers.Select(copy => copy.ModeAsync()));
            return ensemble.Servers.ElementAtOrDefault(Array.IndexOf(modes, "leader"));
        });
    }

    // This is why a server without members is refused, and shows that the journal reveals a second holder.
    [Fact]
    public async Task Two_standalone_copies_hold_the_lock_at_once()
    {
        await using var one = Application.Standalone();
        await using var other = Application.Standalone();
        await Task.WhenAll(one.StartAsync(), other.StartAsync());

        await Task.WhenAll(_journal.JoinAsync(one), _journal.JoinAsync(other));

        await one.UntilAsync("both hold the lock", () => _journal.HasOverlap);
    }
}
