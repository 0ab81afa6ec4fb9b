using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>The confirmed forms of fenced writes, when a request or its reply is lost.</summary>
public sealed class FencedWriteTests : IAsyncLifetime
{
    private TestEnsemble _zk = null!;
    private ScriptedLine _line = null!;
    private ZooKeeperClient _client = null!;
    private LockHandle _held = null!;

    public async ValueTask InitializeAsync()
    {
        _zk = await Ensembles.StartAsync();
        _line = new ScriptedLine(_zk);
        _client = new ZooKeeperClient(_line.Options with { MaxReconnectDelay = TimeSpan.FromMilliseconds(50) });
        _held = await new DistributedLock(_client, "/lock").AcquireAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _held.DisposeAsync();
        await _client.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_write_succeeds_although_the_connection_breaks(bool isApplied)
    {
        BreakNextWrite();
        Assert.Equal("/a", await _held.Fenced.CreateConfirmedAsync("/a", "zero"));
        BreakNextWrite();
        Assert.Equal("/b", await _held.Fenced.CreateConfirmedAsync("/b", default, CreateMode.Ephemeral));
        BreakNextWrite();
        Assert.Equal(1, (await _held.Fenced.SetConfirmedAsync("/a", "one", 0)).Version);
        BreakNextWrite();
        Assert.Equal(isApplied ? 3 : 2, (await _held.Fenced.SetConfirmedAsync("/a", "später")).Version);
        Assert.Equal("später", (await _client.GetAsync("/a")).Text);
        BreakNextWrite();
        await _held.Fenced.DeleteConfirmedAsync("/a");
        Assert.Null(await _client.ExistsAsync("/a"));

        void BreakNextWrite()
        {
            if (isApplied)
                _zk.Faults.DropNextReply(OpCode.Multi);
            else
                _line.HoldRequest(OpCode.Multi).Break();
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_outcome_is_unknown_if_another_client_interferes_after_a_lost_reply(bool takesTheLock)
    {
        await using var other = _zk.CreateClient();
        await _held.Fenced.CreateAsync("/a", "zero");
        var check = _line.HoldRequest(OpCode.Sync);
        _zk.Faults.DropNextReply(OpCode.Multi);
        var writing = _held.Fenced.SetConfirmedAsync("/a", "one", 0).AsTask();
        await check.UntilReachedAsync();

        if (takesTheLock)
            await other.DeleteAsync(_held.Path);
        else
            await other.SetAsync("/a", "two");
        check.Release();

        Assert.Equal(RequestOutcome.Unknown, (await Assert.ThrowsAnyAsync<ZooKeeperException>(() => writing)).Outcome);
    }

    [Fact]
    public async Task A_refused_write_changes_nothing()
    {
        var fenced = _held.Fenced;
        await fenced.CreateAsync("/a");
        await fenced.SetAsync("/a", "kept");

        await Assert.ThrowsAsync<TransactionFailedException>(() => fenced.CreateConfirmedAsync("/a", "kept").AsTask());
        await Assert.ThrowsAsync<ArgumentException>(
            () => fenced.CreateConfirmedAsync("/b", default, CreateMode.PersistentSequential).AsTask());
        await _client.DeleteAsync(_held.Path);
        await Assert.ThrowsAsync<LockLostException>(() => fenced.SetConfirmedAsync("/a", "late").AsTask());

        Assert.Equal("kept", (await _client.GetAsync("/a")).Text);
    }
}
