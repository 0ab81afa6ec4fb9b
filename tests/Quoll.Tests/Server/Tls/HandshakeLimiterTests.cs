using Quoll.Server.Tls;

namespace Quoll.Tests.Server.Tls;

public sealed class HandshakeLimiterTests
{
    [Fact]
    public async Task Handshakes_that_have_begun_go_on_first_and_then_the_newest_newcomer_begins()
    {
        var turns = new HandshakeLimiter(free: 1);
        await Newcomer(turns);
        var awaited = turns.Await();
        await Newcomer(turns);
        var (older, newer, begun) = (Newcomer(turns), Newcomer(turns), turns.TakeAsync(awaited, CancellationToken.None));

        turns.End();
        await begun;
        Assert.False(newer.IsCompleted);
        turns.End();
        await newer;
        Assert.False(older.IsCompleted);
        Assert.True(turns.Look());
        turns.End();
        await older;
        Assert.False(turns.Look());
    }

    [Fact]
    public async Task A_newcomer_that_has_given_up_gets_no_turn()
    {
        var turns = new HandshakeLimiter(free: 1);
        await Newcomer(turns);
        using var gone = new CancellationTokenSource();
        var older = Newcomer(turns);
        var newer = turns.TakeAsync(null, gone.Token);

        await gone.CancelAsync();
        turns.End();

        await Assert.ThrowsAsync<IOException>(() => newer);
        await older;
    }

    [Fact]
    public async Task Clients_that_do_not_answer_keep_nobody_out()
    {
        var turns = new HandshakeLimiter(free: 1);
        Task next;
        do
        {
            next = Newcomer(turns);
            if (next.IsCompleted)
                turns.Await();
        }
        while (next.IsCompleted);

        while (turns.Look())
            await Task.Yield();
        await next;
    }

    private static Task Newcomer(HandshakeLimiter turns) => turns.TakeAsync(null, CancellationToken.None);
}
