using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quoll.Extensions;

/// <summary>The part of the health checks that concerns the settings from znodes.</summary>
internal static class SettingsHealth
{
    /// <summary>Degrades a healthy result while a provider, or a listener of it, lacks the stored settings.</summary>
    /// <remarks>The text omits the reason, which may quote a secret.</remarks>
    public static HealthCheckResult WithSettingsOf(this HealthCheckResult result, IConfiguration? configuration)
    {
        var outdated = ZooKeeperConfigurationProvider.AllIn(configuration)
            .FirstOrDefault(each => !each.IsCurrent || each.HasListenerFailed);
        if (outdated is null || result.Status != HealthStatus.Healthy)
            return result;
        var remedy = outdated.ReadsOnlyAtLoad
            ? " ReloadOnChange is false, so only a restart or IConfigurationRoot.Reload reads them again."
            : "";
        var what = outdated.IsCurrent ? "made a listener for changes throw an exception" : "were refused or not read";
        return HealthCheckResult.Degraded(
            $"The settings below {outdated.Path} {what}. The reason is in the provider's log, by default on standard "
            + $"error.{remedy}", data: result.Data);
    }
}
