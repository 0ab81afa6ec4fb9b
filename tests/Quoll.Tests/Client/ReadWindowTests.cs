using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Recipes.Requests;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Client;

/// <summary>The window's shares. The test decides when each read ends, and moves the clock.</summary>
public sealed class ReadWindowTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly TestClock _clock = new();
    private TestEnsemble _zk = null!;
    private ZooKeeperClient _client = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private bool IsEmpty => _client.ReadWindow.HasRoomForUnsized(ReadWindow.MaxUnsized);

    public async ValueTask InitializeAsync()
    {
        _zk = await Ensembles.StartAsync(new() { TimeProvider = _clock });
        _client = _zk.CreateClient();
        await _client.GetSessionAsync(Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Fact]
    public async Task A_cancelled_wait_and_a_failed_read_leave_no_share_behind()
    {
        using var cancel = new CancellationTokenSource();
        var reply = new TaskCompletionSource<int>();
        var first = FillAsync(new NoRetry(_client, Token), reply.Task);
        var cancelled = FillAsync(new NoRetry(_client, cancel.Token), Task.FromResult(0));
        var last = FillAsync(new NoRetry(_client, Token), Task.FromResult(0));

        await cancel.CancelAsync();
        await Assert.ThrowsAsync<OperationCanceledException>(() => cancelled);
        Assert.False(last.IsCompleted);
        reply.SetException(new IOException());

        await Assert.ThrowsAsync<IOException>(() => first);
        await last;
        Assert.True(IsEmpty);
    }

    [Fact]
    public async Task A_caller_that_takes_no_results_holds_no_share_and_is_not_read_far_ahead_of()
    {
        var (requester, sent) = (new NoRetry(_client, Token), 0);
        var reads = requester.ReadSizedAsync(
            AsyncEnumerable.Range(0, 100), _ => 1 << 20, _ => Task.FromResult(++sent));
        await using var stalled = reads.GetAsyncEnumerator(Token);

        Assert.True(await stalled.MoveNextAsync());

        Assert.Equal(4, sent);
        await FillAsync(requester, Task.FromResult(0));
    }

    [Fact]
    public async Task A_call_that_waits_behind_the_reads_of_a_cache_ends_in_an_outage()
    {
        var reply = new TaskCompletionSource<int>();
        var cache = FillAsync(_client.RetryForever(Token), reply.Task);
        var call = FillAsync(_client.RetryUntilTimeout(Token), Task.FromResult(0));
        var otherCache = FillAsync(_client.RetryForever(Token), Task.FromResult(0));

        await _zk.Servers[0].CrashAsync();
        while (!call.IsCompleted)
        {
            _clock.Advance(TimeSpan.FromSeconds(5));
            await Task.Yield();
        }

        await Assert.ThrowsAsync<RequestTimeoutException>(() => call);
        Assert.False(otherCache.IsCompleted);
        await _client.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => otherCache);
        reply.SetResult(0);
        await cache;
        Assert.True(IsEmpty);
    }

    [Theory]
    [InlineData(50_000, 80_000, 160_000)]
    [InlineData(500_000, 1_000_000, 1_600_000)]
    [InlineData(100_000_000, 4_000_000, ReadWindow.MaxBytes)]
    public async Task The_window_holds_what_the_link_delivers_in_three_seconds(int bytesPerSecond, int least, int most)
    {
        const int Size = 20_000;
        var (window, underWay) = (_client.ReadWindow, new Queue<(TaskCompletionSource<int> Reply, Task Read)>());
        for (var replies = 0; replies < 300; replies++)
        {
            for (ReadWindow.Share share; window.TryTake(share = new(_client, Size));)
            {
                var reply = new TaskCompletionSource<int>();
                underWay.Enqueue((reply, window.RunAsync(share, task => task, reply.Task)));
            }

            // No request may time out, not even one of the first.
            Assert.InRange(underWay.Count * (double)Size / bytesPerSecond, 0, 6);
            _clock.Advance(TimeSpan.FromSeconds((double)Size / bytesPerSecond));
            var first = underWay.Dequeue();
            first.Reply.SetResult(0);
            await first.Read;
        }

        Assert.InRange(underWay.Count * Size, least, most);
    }

    [Fact]
    public async Task A_reply_that_waits_for_the_pool_does_not_shrink_the_window()
    {
        var answered = new TaskCompletionSource<IThreadPoolWorkItem>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        await using var client = _zk.CreateClient(options => options with
        {
            Schedule = item => (item is GetRequest ? answered.SetResult : options.Schedule!)(item),
        });
        var (window, share) = (client.ReadWindow, new ReadWindow.Share(client, 20_000));
        Assert.True(window.TryTake(share));
        var read = window.RunAsync(share, path => client.GetAsync(path, Token).AsTask(), "/");
        var caller = await answered.Task.WaitAsync(Timeout, Token);

        _clock.Advance(TimeSpan.FromSeconds(10));
        caller.Execute();
        await read;

        Assert.All(Enumerable.Range(0, 10), _ => Assert.True(window.TryTake(new(client, 20_000))));
    }

    [Fact]
    public async Task Reads_leave_three_quarters_of_the_pending_requests_to_the_program()
    {
        await using var client = _zk.CreateClient(options => options with { MaxPendingRequests = 40 });
        var (reply, sent) = (new TaskCompletionSource<int>(), 0);
        var reads = new NoRetry(client, Token).RequestShortAsync(Enumerable.Range(0, 100), _ =>
        {
            sent++;
            return reply.Task;
        }).CountAsync(Token);

        Assert.Equal(10, sent);
        reply.SetResult(0);
        Assert.Equal(100, await reads);
    }

    // One read that is larger than the whole window.
    private static Task<int> FillAsync(IRequester requester, Task<int> reply) => requester
        .ReadSizedAsync(AsyncEnumerable.Range(0, 1), _ => 2L * ReadWindow.MaxBytes, _ => reply)
        .CountAsync(Token).AsTask().WaitAsync(Timeout, Token);
}
