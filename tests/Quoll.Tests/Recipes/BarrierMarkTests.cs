using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>
/// A member of a double barrier, and marks that are gone before it can read them: the first of kazoo's members that
/// leaves deletes the mark. Watch events have no zxid.
/// </summary>
public sealed class BarrierMarkTests : IAsyncLifetime
{
    private const string Mark = "/double/ready";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly byte[] DeadGroup = "members\ngone"u8.ToArray();
    private TestEnsemble _zk = null!;
    private ScriptedLine _line = null!;
    private ZooKeeperClient _client = null!;
    private ZooKeeperClient _other = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _zk = await Ensembles.StartAsync();
        _line = new ScriptedLine(_zk) { EventsHaveZxids = false };
        _client = new ZooKeeperClient(_line.Options);
        _other = _zk.CreateClient();
        await _other.CreateAsync("/double", cancellationToken: Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _other.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Theory]
    [InlineData("", "create delete")]
    [InlineData("create delete", "create delete")]
    [InlineData("create", "delete create delete")]
    [InlineData("create", "set delete")]
    public async Task A_mark_that_is_written_after_the_members_znode_admits_it(string before, string after)
    {
        var entering = await JoinBetweenAsync(members: 2, before, after);

        await LeaveAsync(entering);
    }

    [Theory]
    [InlineData("create delete", "")]
    [InlineData("create set delete", "")]
    [InlineData("create", "delete")]
    public async Task A_mark_that_was_written_before_the_members_znode_does_not_admit_it(string before, string after)
    {
        var entering = await JoinBetweenAsync(members: 1, before, after);

        // The member had to complete its group of one itself.
        await entering.WaitAsync(Timeout, Token);
        Assert.NotNull(await _other.ExistsAsync(Mark, Token));
        await LeaveAsync(entering);
    }

    [Theory]
    [InlineData("delete create delete")]
    [InlineData("set delete")]
    public async Task A_member_that_found_a_leftover_mark_notices_the_next_one(string changes)
    {
        await ChangeMarkAsync("create");
        var answers = _line.HoldAnswers(OpCode.GetData);
        var entering = EnterAsync(members: 2);
        await answers.UntilReachedAsync();

        await ChangeMarkAsync(changes);
        answers.Release();

        await LeaveAsync(entering);
    }

    [Fact]
    public async Task A_member_enters_if_another_completes_the_group_first_and_leaves()
    {
        await _other.CreateAsync("/double/kazoo", cancellationToken: Token);
        var completion = _line.HoldRequest(OpCode.Multi);
        var entering = EnterAsync(members: 2);
        await completion.UntilReachedAsync();

        await ChangeMarkAsync("create delete");
        await _other.DeleteAsync("/double/kazoo", cancellationToken: Token);
        completion.Release();

        await LeaveAsync(entering);
    }

    [Fact]
    public async Task A_member_enters_if_it_reconnects_between_the_creation_and_the_deletion_of_the_mark()
    {
        // The member removes its watch on the other members when it begins to wait.
        var waiting = _line.HoldRequest(OpCode.RemoveWatches);
        var entering = EnterAsync(members: 2);
        await waiting.UntilReachedAsync();
        var renewal = _line.HoldRequest(OpCode.SetWatches);
        var list = _line.HoldRequest(OpCode.GetChildren2);

        waiting.Break();
        await renewal.UntilReachedAsync();
        await ChangeMarkAsync("create");
        renewal.Release();
        await list.UntilReachedAsync();
        await ChangeMarkAsync("delete");
        list.Release();

        await LeaveAsync(entering);
    }

    [Fact]
    public async Task A_member_whose_znode_was_deleted_before_the_mark_joins_again()
    {
        var answers = _line.HoldAnswers(OpCode.Create2);
        var entering = EnterAsync(members: 1);
        await answers.UntilReachedAsync();

        var name = Assert.Single((await _other.GetChildrenAsync("/double", Token)).Names);
        await _other.DeleteAsync($"/double/{name}", cancellationToken: Token);
        await ChangeMarkAsync("create delete");
        answers.Release();

        var ticket = await entering.WaitAsync(Timeout, Token);
        Assert.NotNull(await _other.ExistsAsync(ticket.Path, Token));
    }

    [Fact]
    public async Task The_barrier_works_on_servers_without_persistent_watches()
    {
        var line = new ScriptedLine(_zk) { EventsHaveZxids = false, HasPersistentWatches = false };
        await using var client = new ZooKeeperClient(line.Options);
        await _other.CreateAsync("/double/kazoo", cancellationToken: Token);
        var completion = line.HoldRequest(OpCode.Multi);
        var entering = new DoubleBarrier(client, "/double", members: 2).EnterAsync(Token).AsTask();
        await completion.UntilReachedAsync();

        await ChangeMarkAsync("create delete");
        await _other.DeleteAsync("/double/kazoo", cancellationToken: Token);
        completion.Release();

        await LeaveAsync(entering);
    }

    private Task<BarrierTicket> EnterAsync(int members) =>
        new DoubleBarrier(_client, "/double", members).EnterAsync(Token).AsTask();

    // Changes the mark just before and just after the server creates the member's znode. The member receives the
    // answer together with the later events.
    private async Task<Task<BarrierTicket>> JoinBetweenAsync(int members, string before, string after)
    {
        var request = _line.HoldRequest(OpCode.Create2);
        var answers = _line.HoldAnswers(OpCode.Create2);
        var entering = EnterAsync(members);
        await request.UntilReachedAsync();
        await ChangeMarkAsync(before);
        request.Release();
        await answers.UntilReachedAsync();
        await ChangeMarkAsync(after);
        answers.Release();
        return entering;
    }

    private async Task ChangeMarkAsync(string changes)
    {
        foreach (var change in changes.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var transaction = change switch
            {
                "create" => new Transaction().Create(Mark, DeadGroup),
                "set" => new Transaction().Set(Mark, DeadGroup),
                _ => new Transaction().Delete(Mark),
            };
            await _other.CommitAsync(transaction, Token);
        }
    }

    private async Task LeaveAsync(Task<BarrierTicket> entering)
    {
        var ticket = await entering.WaitAsync(Timeout, Token);
        await ticket.LeaveAsync(Token).AsTask().WaitAsync(Timeout, Token);
        Assert.Empty((await _other.GetChildrenAsync("/double", Token)).Names);
    }
}
