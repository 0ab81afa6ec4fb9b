using Polly.Retry;
using Quoll.Client;
using Quoll.Protocol;

namespace Polly;

/// <summary>Retries of ZooKeeper requests in Polly's pipelines.</summary>
public static class ZooKeeperRetry
{
    /// <summary>Retries a ZooKeeper request after a temporary failure, if the request certainly had no effect. By default there are five
    /// retries, with random pauses that grow from about 0.2 s to at most 5 s.</summary>
    /// <remarks>Polly repeats the whole callback. Make at most one change or transaction in it, as its last request.</remarks>
    /// <param name="builder">The pipeline.</param>
    /// <param name="isIdempotent">True if the callback may take effect twice. The pipeline then also retries after a lost answer.</param>
    /// <param name="configure">Changes the number of retries, the pauses or the notifications.</param>
    public static ResiliencePipelineBuilder AddZooKeeperRetry(
        this ResiliencePipelineBuilder builder, bool isIdempotent = false, Action<RetryStrategyOptions>? configure = null)
    {
        var options = new RetryStrategyOptions
        {
            Name = "ZooKeeper",
            ShouldHandle = attempt => ValueTask.FromResult(MayRetry(attempt.Outcome.Exception, isIdempotent)),
            MaxRetryAttempts = 5,
            BackoffType = DelayBackoffType.Exponential,
            UseJitter = true,
            Delay = TimeSpan.FromMilliseconds(200),
            MaxDelay = TimeSpan.FromSeconds(5),
        };
        configure?.Invoke(options);
        return builder.AddRetry(options);
    }

    /// <summary>Returns whether a retry is safe and may succeed, for the predicates of your own strategies.</summary>
    /// <param name="exception">The failure of a request.</param>
    /// <param name="isIdempotent">True if the request may take effect twice.</param>
    public static bool MayRetry(Exception? exception, bool isIdempotent = false) =>
        exception is ZooKeeperException { InnerException: not ObjectDisposedException } failure
        && (isIdempotent || failure.Outcome != RequestOutcome.Unknown)
        && failure.Error is ErrorCode.ConnectionLoss or ErrorCode.RequestTimeout or ErrorCode.SessionExpired or ErrorCode.SessionMoved
            or ErrorCode.ThrottledOp or ErrorCode.NotReadOnly or ErrorCode.ReconfigInProgress;
}
