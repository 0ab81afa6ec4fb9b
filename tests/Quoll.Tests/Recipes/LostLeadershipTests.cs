using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Tests.Recipes;

/// <summary>The function of an election's <c>RunAsync</c> meets the loss of its leadership in a write.</summary>
public sealed class LostLeadershipTests : LoopScene
{
    private int _terms;

    [Fact]
    public async Task A_fenced_write_after_the_end_of_the_session_leads_to_another_term()
    {
        var leading = Run(async leadership =>
        {
            await TakeAsync(1);
            await leadership.Fenced.PutAsync("/progress", "1"u8.ToArray());
        });

        await ExpireAsync();
        Pass(5);

        await AssertLedTwiceAsync(leading);
    }

    // The event and the write's reply arrive together, and this client continues their callers on different threads.
    [Fact]
    public async Task A_fenced_write_after_a_forced_release_leads_to_another_term()
    {
        var client = Connect(options => options with { GoesOnInline = false });
        for (var round = 0; round < 50; round++)
        {
            var terms = 0;
            await new LeaderElection(client, "/master").RunAsync(
                async (leadership, _) =>
                {
                    if (++terms > 1)
                        return;
                    var deleting = client.DeleteAsync(leadership.Path, cancellationToken: Stop).AsTask();
                    await Task.WhenAll(deleting, leadership.Fenced.CreateAsync("/a", cancellationToken: Stop).AsTask());
                },
                Stop);

            Assert.Equal(2, terms);
        }
    }

    [Fact]
    public async Task A_fenced_write_whose_reply_is_lost_with_the_session_leads_to_another_term()
    {
        await Admin.CreateAsync("/progress");
        var leading = Run(async leadership =>
        {
            await TakeAsync(1);
            Zk.Faults.Freeze(Zk.Servers[0]);
            await leadership.Fenced.SetConfirmedAsync("/progress", "1"u8.ToArray());
        });

        Pass(60);
        Zk.Faults.Heal();
        Pass(60);

        await AssertLedTwiceAsync(leading);
    }

    [Fact]
    public async Task The_loss_of_another_lock_reaches_the_caller()
    {
        await using var other = await new DistributedLock(Client, "/other").AcquireAsync();
        await Admin.DeleteAsync(other.Path);

        var leading = Run(async _ => await other.Fenced.PutAsync("/progress", "1"u8.ToArray()));

        await EndOfAsync<LockLostException>(leading);
    }

    [Fact]
    public async Task A_lost_reply_reaches_the_caller_while_it_still_leads()
    {
        var leading = Run(async leadership =>
        {
            Zk.Faults.DropNextReply(OpCode.Multi);
            await leadership.Fenced.CreateAsync("/progress");
        });

        Pass(1);

        await EndOfAsync<ConnectionLossException>(leading);
    }

    [Fact]
    public async Task Another_exception_after_the_loss_reaches_the_caller()
    {
        var leading = Run(async leadership =>
        {
            await TakeQuietlyAsync(60, leadership.Lost);
            throw new IOException();
        });

        await ExpireAsync();
        Pass(0);

        await EndOfAsync<IOException>(leading);
    }

    [Fact]
    public async Task A_loss_after_a_stop_reaches_the_caller()
    {
        var leading = Run(async leadership =>
        {
            await TakeAsync(1);
            await leadership.Fenced.PutAsync("/progress", "1"u8.ToArray());
        });

        StopLoops();
        await ExpireAsync();
        Pass(5);

        await EndOfAsync<LockLostException>(leading);
    }

    private async Task AssertLedTwiceAsync(Task leading)
    {
        Assert.True(leading.IsCompleted);
        await leading;
        Assert.Equal(2, _terms);
    }

    // The second term returns at once.
    private Task Run(Func<LockHandle, Task> firstTerm)
    {
        var leading = new LeaderElection(Client, "/master").RunAsync(
            (leadership, _) => ++_terms == 1 ? firstTerm(leadership) : Task.CompletedTask, Stop);
        Pass(0);
        return leading;
    }
}
