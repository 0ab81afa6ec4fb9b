using Quoll.Admin.Metrics;
using Quoll.Tests.Server.Tls;

namespace Quoll.Tests.Admin;

/// <summary>Settings for OTLP, with a log and files for certificates.</summary>
public abstract class OtlpScratch : SecurityScratch
{
    /// <summary>Semicolons separate the variables, and a tilde stands for the exporter's prefix.</summary>
    private protected OtlpSettings? Read(string variables) => OtlpStart.ReadSettings(
        variables.Split(';', StringSplitOptions.RemoveEmptyEntries).Select(each => each.Split('=', 2))
            .ToDictionary(each => Expand(each[0]), each => each[1]),
        this);

    private protected static string Expand(string text) =>
        text.Replace("~", "OTEL_EXPORTER_OTLP_", StringComparison.Ordinal);
}
