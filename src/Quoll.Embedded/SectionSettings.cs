using Microsoft.Extensions.Configuration;
using Quoll.Server.Config;

namespace Quoll.Embedded;

/// <summary>Reads a configuration section as the keys of <c>zoo.cfg</c>.</summary>
/// <param name="section">The section.</param>
/// <param name="root">The application's configuration, which knows the order of its sources; null if unknown.</param>
internal sealed class SectionSettings(IConfiguration section, IConfigurationRoot? root)
{
    /// <summary>The name of the section in messages.</summary>
    public string Origin { get; } =
        section is IConfigurationSection named ? $"configuration section {named.Path}" : "configuration";

    public bool IsEmpty => !section.GetChildren().Any();

    /// <summary>The value of a key that has no parts; null if it is not set.</summary>
    public string? this[string key] => section[key];

    /// <summary>Returns the current settings, and adds the problems of those that it leaves out.</summary>
    public List<Setting> Read(List<ConfigProblem> errors)
    {
        List<Setting> settings = [];
        var spellings = section.AsEnumerable(makePathsRelative: true).Where(entry => entry.Value is not null)
            .GroupBy(entry => ConfigKeys.CanonicalInAnyCase(entry.Key.Replace(':', '.')), StringComparer.Ordinal);
        foreach (var same in spellings.OrderBy(same => same.Key, StringComparer.Ordinal))
        {
            // To .NET, "server.1" in a file and Quoll__server__1 in the environment are different keys.
            var latest = same.GroupBy(entry => RankOf(entry.Key)).MaxBy(source => source.Key)!.ToList();
            if (latest.Exists(entry => entry.Value != latest[0].Value))
                Refuse($"{string.Join(" and ", latest.Select(entry => entry.Key))} are the same key. Keep only one");
            else if (ListOf(same.Key) is not { } list)
                settings.Add(new Setting(same.Key, latest[0].Value!.Trim(), Origin, null) { IsOverride = true });
            else if (same.Key.EndsWith(".0", StringComparison.Ordinal))
                Refuse($"{list} is an array. Write it as one string, with commas between the items");
        }

        return settings;

        void Refuse(string message) => errors.Add(new ConfigProblem(message, null, Origin, null));
    }

    // The key of which this is an item, if JSON has an array for it.
    private static string? ListOf(string key)
    {
        var parent = key.AsSpan().TrimEnd("0123456789") is [.. var name, '.'] ? name.ToString() : key;
        parent = ConfigKeys.CanonicalInAnyCase(parent);
        return ConfigKeys.Find(key) is null && ConfigKeys.Find(parent) is not null ? parent : null;
    }

    // As in .NET, a later source overrides an earlier one.
    private int RankOf(string key)
    {
        var path = section.GetSection(key).Path;
        return root?.Providers.ToList().FindLastIndex(provider => provider.TryGet(path, out _)) ?? -1;
    }
}
