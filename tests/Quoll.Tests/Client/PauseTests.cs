using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;

namespace Quoll.Tests.Client;

/// <summary>The first requests of a process that was frozen. The session's timeout is 9 s.</summary>
public sealed class PauseTests
{
    private readonly MachineDriver _driver = new MachineDriver().Connect();

    [Theory]
    [InlineData(10), InlineData(60)]
    public void A_read_is_sent_in_the_new_session(int seconds)
    {
        var read = _driver.Suspend(seconds).Submit(new GetRequest("", "/a"));

        Expire();
        _driver.Connect(session: 2);

        Assert.False(read.IsDone);
        Assert.Equal(OpCode.GetData, (OpCode)_driver.Next().Type);
    }

    [Theory]
    [InlineData(10), InlineData(60)]
    public async Task A_read_that_is_bound_to_the_old_session_fails_and_names_the_pause(int seconds)
    {
        var read = _driver.Suspend(seconds).Submit(new GetRequest("", "/a") { Session = _driver.Machine.Session });

        Expire();

        var failure = await Assert.ThrowsAsync<SessionExpiredException>(() => read.Task.AsTask());
        Assert.Contains($"this process was paused for {seconds}.0 s", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_write_is_not_sent_in_the_new_session()
    {
        var write = _driver.Suspend(60).Submit(new SetRequest("", "/a", default, -1));

        Expire();

        var failure = await Assert.ThrowsAsync<ConnectionLossException>(() => write.Task.AsTask());
        Assert.Contains("this process was paused", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_outage_is_not_called_a_pause()
    {
        _driver.Pass(20);

        Assert.Contains(_driver.Changes, change => change.Reason?.Contains("no server answered") == true);
        Assert.DoesNotContain(_driver.Changes, change => change.Reason?.Contains("paused") == true);
    }

    // After the longer pause, the client ends the session by itself.
    private void Expire()
    {
        _driver.Pass(0.1);
        if (_driver.Machine.Session is not null)
            _driver.Open().Greet(timeout: 0);
        _driver.Run();
    }
}
