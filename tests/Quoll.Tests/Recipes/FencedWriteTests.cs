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

    [Theory]
    [InlineData("open")]
    [InlineData("paid")]
    public async Task A_create_does_not_claim_an_earlier_znode_after_a_lost_reply(string data)
    {
        await _client.CreateAsync("/a", data);
        _zk.Faults.DropNextReply(OpCode.Multi);

        var refusal = await Assert.ThrowsAsync<TransactionFailedException>(
            () => _held.Fenced.CreateConfirmedAsync("/a", "open").AsTask());

        Assert.Equal((ErrorCode.NodeExists, 0), (refusal.Error, refusal.FailedIndex));
    }

    [Fact]
    public async Task Later_requests_do_not_overtake_a_create()
    {
        var answers = _line.HoldAnswers(OpCode.Sync);
        Task[] requests =
        [
            _client.SyncAsync("/").AsTask(),
            _held.Fenced.CreateConfirmedAsync("/a", "zero").AsTask(),
            _held.Fenced.SetConfirmedAsync("/a", "one").AsTask(),
            _client.CreateAsync("/a/b").AsTask(),
        ];
        answers.Release();

        await Task.WhenAll(requests);

        Assert.Equal("one", (await _client.GetAsync("/a")).Text);
    }

    [Fact]
    public async Task A_create_does_not_claim_a_znode_from_before_the_last_event()
    {
        // A contender that is next in line also learns of its turn only by an event.
        await using var other = _zk.CreateClient();
        await _client.CreateAsync("/turn");
        using var watch = (await _client.GetAndWatchAsync("/turn")).Watch;
        await other.CreateAsync("/a", "open");
        await other.DeleteAsync("/turn");
        await watch.Changed;
        _zk.Faults.DropNextReply(OpCode.Multi);

        await Assert.ThrowsAsync<TransactionFailedException>(
            () => _held.Fenced.CreateConfirmedAsync("/a", "open").AsTask());
    }

    [Fact]
    public async Task A_create_reports_an_unreadable_znode_and_an_ended_session()
    {
        var hidden = new CreateOptions { Acl = [new(Permissions.Write, "world", "anyone")] };
        await _held.Fenced.CreateConfirmedAsync("/a", "", hidden);
        await Assert.ThrowsAsync<TransactionFailedException>(() => _held.Fenced.CreateConfirmedAsync("/a").AsTask());

        await _client.DisposeAsync();
        await Assert.ThrowsAsync<LockLostException>(() => _held.Fenced.CreateConfirmedAsync("/b").AsTask());
    }

    [Fact]
    public async Task A_refusal_describes_only_the_callers_operations()
    {
        await _client.CreateAsync("/a");

        var one = await Assert.ThrowsAsync<TransactionFailedException>(() => _held.Fenced.CreateAsync("/a").AsTask());
        var two = await Assert.ThrowsAsync<TransactionFailedException>(
            () => _held.Fenced.CommitAsync(new Transaction().Create("/b").Create("/a")).AsTask());

        Assert.EndsWith(": create /a: the znode exists already", one.Message, StringComparison.Ordinal);
        Assert.Contains("operation 1 of 2, create /a", two.Message, StringComparison.Ordinal);
        Assert.Equal(1, two.FailedIndex);
    }

    [Fact]
    public async Task A_small_write_outlasts_many_lost_connections()
    {
        for (var i = 0; i < 11; i++)
            _line.HoldRequest(OpCode.Multi).Break();

        await _held.Fenced.CreateConfirmedAsync("/a");

        Assert.NotNull(await _client.ExistsAsync("/a"));
    }

    [Fact]
    public async Task An_unfenced_set_has_an_unknown_outcome_if_it_is_overwritten_before_its_check()
    {
        await using var other = _zk.CreateClient();
        await other.CreateAsync("/a");
        var check = _line.HoldRequest(OpCode.Sync);
        _zk.Faults.DropNextReply(OpCode.SetData);
        var writing = _client.SetConfirmedAsync("/a", new byte[1], 0).AsTask();
        await check.UntilReachedAsync();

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
