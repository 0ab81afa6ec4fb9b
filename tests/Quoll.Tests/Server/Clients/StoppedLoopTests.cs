namespace Quoll.Tests.Server.Clients;

/// <summary>The peer still runs while the threads for the disk end.</summary>
public sealed class StoppedLoopTests
{
    [Fact]
    public async Task A_snapshot_that_goes_on_during_the_stop_is_no_failure()
    {
        var host = new LoopHost();
        host.Dispose();

        await host.Loop.PostAsync(peer => peer.BeginSnapshot());
        await host.Loop.AskAsync(peer => peer.Serves);

        Assert.Empty(host.Failures);
    }
}
