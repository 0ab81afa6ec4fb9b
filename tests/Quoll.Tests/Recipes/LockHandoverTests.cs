using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>A waiter takes its turn without a last list only if no other contender can hold the lock.</summary>
public sealed class LockHandoverTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly TestClock _clock = new();
    private TestEnsemble _zk = null!;
    private ZooKeeperClient _client = null!;
    private ZooKeeperClient _other = null!;
    private bool _isCut;

    public static MatrixTheoryData<string, int> KindsAndPlaces => new(["lock", "write", "leader"], [0, 1, 2, 3]);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        _other = _zk.CreateClient();
        _client = _zk.CreateClient(options => options with
        {
            Connect = (host, port, token) =>
                _isCut ? throw new IOException("the line is cut") : _zk.ConnectAsync(host, port, token),
        });
        await _client.CreateAsync("/line");
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _other.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(KindsAndPlaces))]
    public async Task A_writer_waits_for_the_reader_into_which_Curator_has_downgraded(string kind, int between)
    {
        var writer = await JoinAsync("__WRIT__");
        var others = await JoinSeveralAsync(between);
        var waiting = Acquire(kind);

        // The others give up first, except the nearest one.
        await DeleteAsync(others.SkipLast(1));
        var reader = await _other.CreateAsync($"/line/_c_2-__READ__{writer[^10..]}", default, CreateMode.Ephemeral);
        await DeleteAsync([writer, .. others.TakeLast(1)]);

        await AssertWaitsForAsync(reader.Path, waiting);
    }

    [Fact]
    public async Task A_waiter_finds_a_contender_that_an_unknown_library_has_put_ahead()
    {
        string[] others = [await JoinAsync("n_"), await JoinAsync("n_")];
        var waiting = Acquire("leader");

        var ahead = await _other.CreateAsync($"/line/x-n_{others[1][^10..]}", default, CreateMode.Ephemeral);
        await DeleteAsync(others);

        await AssertWaitsForAsync(ahead.Path, waiting);
    }

    [Fact]
    public async Task A_writer_behind_a_writer_reads_no_list_before_that_one_has_left()
    {
        string[] writers = [await JoinAsync("__WRIT__"), await JoinAsync("__WRIT__"), await JoinAsync("__WRIT__")];
        var waiting = Acquire("write");
        var before = _zk.Faults.Messages;

        await DeleteAsync(writers[..2]);

        Assert.Equal(2 * 2, _zk.Faults.Messages - before);
        await AssertWaitsForAsync(writers[2], waiting);
    }

    [Theory]
    [MemberData(nameof(KindsAndPlaces))]
    public async Task Waiters_that_give_up_do_not_pass_the_lock_on(string kind, int between)
    {
        var holder = await JoinAsync();
        var others = await JoinSeveralAsync(between + 1);
        var waiting = Acquire(kind);

        await DeleteAsync(Enumerable.Reverse(others));

        await AssertWaitsForAsync(holder, waiting);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_change_of_the_holders_data_is_no_release(int between)
    {
        var holder = await JoinAsync();
        var others = await JoinSeveralAsync(between);
        var waiting = Acquire("lock");

        await _other.SetAsync(holder, "revoke"u8.ToArray(), cancellationToken: Token);
        await DeleteAsync(others);

        await AssertWaitsForAsync(holder, waiting);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, false)]
    [InlineData(1, true)]
    [InlineData(3, true)]
    public async Task A_waiter_whose_znode_was_deleted_queues_again(int ahead, bool isCut)
    {
        var others = await JoinSeveralAsync(ahead);
        var waiting = Acquire("lock");
        var own = (await new DistributedLock(_other, "/line").GetContendersAsync(Token))[^1].Path;
        var next = await JoinAsync();
        await DeleteAsync(others.SkipLast(1));

        await (isCut ? DeleteDuringCutAsync([own, others[^1]]) : DeleteAsync([own, others[^1]]));

        await AssertWaitsForAsync(next, waiting);
    }

    [Fact]
    public async Task A_waiter_notices_the_deletions_during_a_lost_connection()
    {
        var holder = await JoinAsync();
        var others = await JoinSeveralAsync(2);
        var waiting = Acquire("lock");

        await DeleteDuringCutAsync(others);
        Assert.False(waiting.IsCompleted);
        await DeleteDuringCutAsync([holder]);

        await using var held = await waiting.WaitAsync(Timeout, Token);
        Assert.EndsWith("0000000003", held.Path, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_release_wakes_two_waiters_however_many_wait()
    {
        var holder = await JoinAsync();
        var clients = Enumerable.Range(0, 20).Select(_ => _zk.CreateClient()).ToList();
        var waiting = new List<Task<LockHandle>>();
        foreach (var client in clients)
        {
            await client.GetSessionAsync(Token);
            waiting.Add(Acquire("lock", client));
        }

        var before = _zk.Faults.Messages;
        await DeleteAsync([holder]);

        // The request, its reply and two events.
        Assert.Equal(4, _zk.Faults.Messages - before);
        foreach (var (client, turn) in clients.Zip(waiting))
        {
            await (await turn.WaitAsync(Timeout, Token)).DisposeAsync();
            await client.DisposeAsync();
        }
    }

    [Theory]
    [InlineData("lock"), InlineData("leader")]
    public async Task The_waiters_of_one_client_take_their_turns_without_a_list(string kind)
    {
        var line = new MeteredLine(_zk);
        await using var client = _zk.CreateClient(line.Configure);
        var waiting = Enumerable.Range(0, 30).Select(_ => Acquire(kind, client)).ToList();
        line.Requests.Clear();

        foreach (var (index, turn) in waiting.Index())
        {
            await using var held = await turn.WaitAsync(Timeout, Token);
            _clock.Advance(TimeSpan.Zero);
            Assert.Equal(index + 1, waiting.Count(each => each.IsCompleted));
        }

        Assert.DoesNotContain(OpCode.GetChildren2, line.Requests);
    }

    [Fact]
    public async Task Waiters_of_the_same_client_that_give_up_do_not_pass_the_lock_on()
    {
        await JoinAsync();
        var first = Acquire("lock");
        using var stop = new CancellationTokenSource();
        var holder = await JoinAsync();
        for (var count = 0; count < 2; count++)
            _ = new DistributedLock(_client, "/line").AcquireAsync(stop.Token).AsTask();
        var waiting = Acquire("lock");
        await DeleteAsync([(await new DistributedLock(_other, "/line").GetContendersAsync(Token))[0].Path]);

        await (await first.WaitAsync(Timeout, Token)).DisposeAsync();
        await stop.CancelAsync();

        await AssertWaitsForAsync(holder, waiting);
    }

    [Fact]
    public async Task A_registration_without_the_right_to_create_reports_another_owner_or_fails()
    {
        await _other.CreateAsync("/line/taken", default, CreateMode.Ephemeral, Token);
        await _other.SetAclAsync("/line", [new(Permissions.Read, "world", "anyone")], cancellationToken: Token);

        await using var taken = new EphemeralRegistration(_client, "/line/taken", default);
        await using var free = new EphemeralRegistration(_client, "/line/free", default);
        _clock.Advance(TimeSpan.Zero);

        Assert.Equal(RegistrationState.Taken, taken.State);
        await Assert.ThrowsAsync<NoAuthException>(() => free.WhenRegisteredAsync(Token).AsTask());
    }

    // Returns when the contender has sent all its requests.
    private Task<LockHandle> Acquire(string kind, ZooKeeperClient? client = null)
    {
        client ??= _client;
        var waiting = kind switch
        {
            "lock" => new DistributedLock(client, "/line").AcquireAsync(Token),
            "write" => new ReadWriteLock(client, "/line").AcquireWriteAsync(Token),
            _ => new LeaderElection(client, "/line").CampaignAsync(Token),
        };
        _clock.Advance(TimeSpan.Zero);
        return waiting.AsTask();
    }

    private async Task AssertWaitsForAsync(string holder, Task<LockHandle> waiting)
    {
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.False(waiting.IsCompleted);
        await DeleteAsync([holder]);
        await (await waiting.WaitAsync(Timeout, Token)).DisposeAsync();
    }

    private async Task<string> JoinAsync(string marker = "lock-") =>
        (await _other.CreateAsync($"/line/_c_1-{marker}", default, CreateMode.EphemeralSequential, Token)).Path;

    private async Task<List<string>> JoinSeveralAsync(int count)
    {
        var paths = new List<string>();
        while (paths.Count < count)
            paths.Add(await JoinAsync());
        return paths;
    }

    private async Task DeleteAsync(IEnumerable<string> paths)
    {
        foreach (var path in paths)
        {
            await _other.DeleteAsync(path, cancellationToken: Token);
            _clock.Advance(TimeSpan.Zero);
        }
    }

    private async Task DeleteDuringCutAsync(IEnumerable<string> paths)
    {
        _isCut = true;
        foreach (var server in _zk.Servers)
            _zk.Faults.BreakClients(server);
        _clock.Advance(TimeSpan.FromSeconds(1));
        await DeleteAsync(paths);
        Assert.NotEqual(ConnectionState.Connected, _client.State.State);
        _isCut = false;
        _clock.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal(ConnectionState.Connected, _client.State.State);
    }
}
