using Quoll.Hosting;

namespace Quoll.Tests.Hosting;

public sealed class SerialJobTests
{
    [Fact]
    public async Task Requests_during_a_run_cause_one_more_run_even_if_the_first_fails()
    {
        var (end, runs) = (new TaskCompletionSource(), 0);
        var job = new SerialJob(() => ++runs == 1 ? end.Task : Task.CompletedTask);
        var first = job.RequestAsync();
        var later = Task.WhenAll(job.RequestAsync(), job.RequestAsync(), job.RequestAsync());
        Assert.Equal(1, runs);

        end.SetException(new IOException());

        await Assert.ThrowsAsync<IOException>(() => first);
        await later;
        Assert.Equal(2, runs);
        await job.RequestAsync();
        Assert.Equal(3, runs);
    }
}
