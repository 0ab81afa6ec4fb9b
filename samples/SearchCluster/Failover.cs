using Microsoft.Extensions.Http.Resilience;
using Polly;
using Polly.CircuitBreaker;
using Polly.Timeout;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Repeats a call while that is safe, and avoids an instance whose calls time out.</summary>
internal static class Failover
{
    public static void AddFailover(this IHttpClientBuilder http, TimeSpan eachTry, TimeSpan total)
    {
        http.AddResilienceHandler("call", call => call.AddTimeout(total).AddRetry(new HttpRetryStrategyOptions
        {
            MaxRetryAttempts = int.MaxValue,
            Delay = TimeSpan.FromMilliseconds(10),
            MaxDelay = TimeSpan.FromMilliseconds(250),
            ShouldHandle = attempt => ValueTask.FromResult(attempt.Outcome.Exception switch
            {
                null => attempt.Outcome.Result!.Headers.Contains("Quoll-Refused"),
                BrokenCircuitException or HttpRequestException
                {
                    HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError,
                } => true,

                // The handler's ConnectTimeout has passed.
                OperationCanceledException { InnerException: TimeoutException } => true,

                // The instance may have done the work.
                TimeoutRejectedException or HttpRequestException =>
                    attempt.Context.GetRequestMessage()?.Method == HttpMethod.Get,
                _ => false,
            }),
        }));
        http.AddServiceDiscovery();

        // After discovery, so each instance has its own breaker.
        http.AddResilienceHandler("instance", instance => instance.AddCircuitBreaker(new()
        {
            MinimumThroughput = 2,
            FailureRatio = 0.5,
            SamplingDuration = eachTry,
            BreakDuration = eachTry,
            ShouldHandle = attempt => ValueTask.FromResult(
                attempt.Outcome.Exception is TimeoutRejectedException or { InnerException: TimeoutException }),
        }).AddTimeout(eachTry)).SelectPipelineByAuthority();
    }
}
