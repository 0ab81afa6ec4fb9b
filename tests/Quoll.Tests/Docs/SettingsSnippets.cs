using Microsoft.Extensions.Configuration;
using Quoll.Extensions;

namespace Quoll.Tests.Docs;

/// <summary>The check of <c>docs/program/tasks.md</c>.</summary>
internal static class SettingsSnippets
{
    public static Action<IConfiguration>? Check => WithCheck(new ZooKeeperConfigurationOptions()).Check;

    private static ZooKeeperConfigurationOptions WithCheck(ZooKeeperConfigurationOptions options)
    {
        options.Check = settings =>
            ArgumentOutOfRangeException.ThrowIfNegative(settings.Get<OrderSettings>()?.Limit ?? 0);
        return options;
    }

    private sealed record OrderSettings(int Limit = 0, bool IsOpen = true);
}
