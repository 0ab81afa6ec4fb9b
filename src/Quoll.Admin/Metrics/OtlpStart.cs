using Microsoft.Extensions.Logging;
using Quoll.Admin.Http;
using Quoll.Server;

namespace Quoll.Admin.Metrics;

/// <summary>Starts to send metrics, if the environment asks for that.</summary>
internal static class OtlpStart
{
    public static OtlpSender? StartSender(AdminSubject subject, ILogger logger)
    {
        var (_, counters, _, bound, loop, _) = subject;
        var (collector, fault) = OtlpSettings.Read(Environment.GetEnvironmentVariable);
        if (fault is not null)
            logger.MetricsOff(fault);
        var names = Environment.GetEnvironmentVariables().Keys.Cast<string>();
        if (OtlpSettings.Ignored(names).ToList() is [_, ..] ignored)
            logger.VariablesIgnored(string.Join(", ", ignored));
        if (collector is null)
            return null;
        var report = new OtlpReport(collector.Service, $"{Environment.MachineName}:{bound()[0].Port}", counters.Started);
        return new OtlpSender(collector, MeasureAsync, logger);

        async Task<byte[]> MeasureAsync()
        {
            var measurement = await loop.AskAsync(peer => subject.Metrics.Copy(peer.Introspection));
            return report.Write(DateTimeOffset.UtcNow, measurement.ForCollectors());
        }
    }
}
