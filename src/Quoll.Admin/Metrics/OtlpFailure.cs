using System.Globalization;

namespace Quoll.Admin.Metrics;

/// <summary>A failed attempt to send a report. The OTLP specification says which ones may be retried.</summary>
/// <param name="Reason">For the log. It never quotes the answer, which may echo a key.</param>
/// <param name="IsTransient">The same report may be sent again.</param>
/// <param name="RetryAfter">The pause that the collector asks for.</param>
internal sealed record OtlpFailure(string Reason, bool IsTransient = false, TimeSpan RetryAfter = default)
{
    private const int ResourceExhausted = 8;

    public static OtlpFailure OfHttp(HttpResponseMessage response)
    {
        var (status, after) = ((int)response.StatusCode, response.Headers.RetryAfter);
        var pause = after?.Delta ?? (after?.Date - DateTimeOffset.UtcNow) ?? TimeSpan.Zero;
        return new($"the collector answered with the HTTP status {status}", status is 429 or 502 or 503 or 504, pause);
    }

    /// <summary>Returns null for a success.</summary>
    public static OtlpFailure? OfGrpc(HttpResponseMessage response)
    {
        // An answer without a body has the status in its headers.
        var headers = response.Headers.Contains("grpc-status") ? response.Headers : response.TrailingHeaders;
        if (!int.TryParse(Header("grpc-status"), CultureInfo.InvariantCulture, out var status))
            return new("the collector answered without a gRPC status");
        var pause = GrpcRetryInfo.DelayIn(Header("grpc-status-details-bin"));

        // CANCELLED, DEADLINE_EXCEEDED, ABORTED, OUT_OF_RANGE, UNAVAILABLE and DATA_LOSS.
        int[] transient = [1, 4, 10, 11, 14, 15];
        var isTransient = status == ResourceExhausted ? pause is not null : transient.Contains(status);
        return status == 0 ? null : new(
            $"the collector answered with the gRPC status {status}", isTransient, pause ?? default);

        string Header(string name) => headers.TryGetValues(name, out var values) ? values.First() : "";
    }
}
