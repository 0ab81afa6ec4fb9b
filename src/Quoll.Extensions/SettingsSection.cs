using Microsoft.Extensions.Configuration;

namespace Quoll.Extensions;

/// <summary>Reads a client's settings from a section. A misspelt key must not turn TLS or a login off.</summary>
internal static class SettingsSection
{
    public static IReadOnlyList<string> Keys { get; } =
    [
        .. typeof(ZooKeeperSettings).GetProperties().Select(key => key.Name).Except([nameof(ZooKeeperSettings.Adjust)]),
    ];

    /// <param name="section">The section.</param>
    /// <param name="settings">Receives its values.</param>
    /// <param name="isForeign">True for the unknown keys that belong to the caller.</param>
    /// <exception cref="InvalidOperationException">A key is unknown, or its value is invalid.</exception>
    public static void Read(
        IConfiguration section, ZooKeeperSettings settings, Func<IConfigurationSection, bool>? isForeign = null)
    {
        foreach (var entry in section.GetChildren())
        {
            var isKnown = Keys.Contains(entry.Key, StringComparer.OrdinalIgnoreCase);
            if (isKnown && entry.GetChildren().FirstOrDefault() is { } nested)
                throw Unknown(nested);

            // The root has the keys of the whole program.
            if (!isKnown && section is IConfigurationSection && isForeign?.Invoke(entry) != true)
                throw Unknown(entry);
        }

        // The binder ignores an empty value, which a template leaves for a variable that is not set.
        if (section.GetSection(nameof(settings.Tls)) is { Value: "" } tls)
            throw new InvalidOperationException($"{tls.Path} is empty: expected true or false.");
        section.Bind(settings);
    }

    private static InvalidOperationException Unknown(IConfigurationSection entry) =>
        new($"{entry.Path} is not a setting of the ZooKeeper client. It has {string.Join(", ", Keys)}.");
}
