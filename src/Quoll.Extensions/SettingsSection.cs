using Microsoft.Extensions.Configuration;

namespace Quoll.Extensions;

/// <summary>Reads a client's settings from a section.</summary>
internal static class SettingsSection
{
    public static IReadOnlyList<string> Keys { get; } =
    [
        .. typeof(ZooKeeperSettings).GetProperties().Select(key => key.Name).Except([nameof(ZooKeeperSettings.Adjust)]),
    ];

    /// <param name="section">The section.</param>
    /// <param name="settings">Receives its values, and the unknown keys.</param>
    /// <param name="isForeign">True for the unknown keys that belong to the caller.</param>
    /// <exception cref="InvalidOperationException">A value is invalid.</exception>
    public static void Read(
        IConfiguration section, ZooKeeperSettings settings, Func<IConfigurationSection, bool>? isForeign = null)
    {
        // The root is not a section: its other keys are those of the whole program.
        foreach (var entry in section.GetChildren())
        {
            if (IsSetting(entry))
                settings.UnknownKeys.AddRange(KeysBelow(entry, entry.Key));
            else if (section is IConfigurationSection && isForeign?.Invoke(entry) != true)
                settings.UnknownKeys.AddRange(KeysOf(entry, entry.Key));
        }

        // The binder ignores an empty value, which a template leaves for a variable that is not set.
        if (section.GetSection(nameof(settings.Tls)) is { Value: "" } tls)
            throw new InvalidOperationException($"{tls.Path} is empty: expected true or false.");
        section.Bind(settings);
    }

    public static bool IsSetting(IConfigurationSection entry) =>
        Keys.Contains(entry.Key, StringComparer.OrdinalIgnoreCase);

    private static IEnumerable<UnknownKey> KeysOf(IConfigurationSection entry, string name)
    {
        // A subsection with its own servers belongs to another client.
        if (entry[nameof(ZooKeeperSettings.ConnectionString)] is not null)
            return [];
        var isFalse = string.Equals(entry.Value, "false", StringComparison.OrdinalIgnoreCase);
        return entry.GetChildren().Any() ? KeysBelow(entry, name) : [new UnknownKey(entry.Path, name, isFalse)];
    }

    private static IEnumerable<UnknownKey> KeysBelow(IConfigurationSection entry, string name) =>
        entry.GetChildren().SelectMany(child => KeysOf(child, $"{name}:{child.Key}"));
}
