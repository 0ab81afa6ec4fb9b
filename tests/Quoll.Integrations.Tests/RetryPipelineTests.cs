using Polly;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Tests.Docs;

namespace Quoll.Integrations.Tests;

/// <summary>The failures that a pipeline of Polly retries.</summary>
public sealed class RetryPipelineTests : SnippetHost
{
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public async Task Only_an_idempotent_change_is_repeated_after_a_lost_answer(bool isIdempotent, int changes)
    {
        var client = Connect();
        await client.CreateAsync("/a");
        var pipeline = new ResiliencePipelineBuilder().AddZooKeeperRetry(isIdempotent, retry => retry.Delay = TimeSpan.Zero).Build();
        LoseNextAnswerTo(OpCode.SetData);

        var failure = await Record.ExceptionAsync(async () => await pipeline.ExecuteAsync(stop => client.SetAsync("/a", "b", -1, stop)));
        Assert.Equal(isIdempotent, failure is null);
        Assert.Equal(changes, (await client.GetAsync("/a")).Stat.Version);
    }

    [Theory]
    [InlineData(ErrorCode.ConnectionLoss, RequestOutcome.NotSent, true)]
    [InlineData(ErrorCode.SessionExpired, RequestOutcome.NotSent, true)]
    [InlineData(ErrorCode.ThrottledOp, RequestOutcome.Refused, true)]
    [InlineData(ErrorCode.RequestTimeout, RequestOutcome.Unknown, false)]
    [InlineData(ErrorCode.BadVersion, RequestOutcome.Refused, false)]
    [InlineData(ErrorCode.NoAuth, RequestOutcome.Refused, false)]
    public void Temporary_failures_without_an_effect_are_retried(ErrorCode error, RequestOutcome outcome, bool isRetried) =>
        Assert.Equal(isRetried, ZooKeeperRetry.MayRetry(new ZooKeeperException(error, outcome, "/a", "")));

    [Fact]
    public async Task A_request_of_a_disposed_client_is_not_retried()
    {
        var client = Connect();
        await client.DisposeAsync();
        var failure = await Assert.ThrowsAsync<SessionExpiredException>(async () => await client.GetAsync("/"));
        Assert.False(ZooKeeperRetry.MayRetry(failure, isIdempotent: true));
    }
}
