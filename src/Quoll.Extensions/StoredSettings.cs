using System.Text;
using System.Text.Unicode;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Quoll.Recipes;

namespace Quoll.Extensions;

/// <summary>The settings of a tree of znodes.</summary>
/// <param name="values">Has null for a znode that is unreadable: an ACL hides it, or its data is not UTF-8.</param>
internal sealed class StoredSettings(Dictionary<string, string?> values)
{
    private readonly string[] _unreadable = [.. values.Where(each => each.Value is null).Select(each => each.Key)];

    public static StoredSettings None { get; } = new([]);

    public Dictionary<string, string?> Values => values;

    /// <summary>True if the settings were read from a znode that exists.</summary>
    public bool Exists { get; private init; }

    /// <summary>Reads the settings below a znode. Those that have become unreadable keep their values.</summary>
    public static StoredSettings Of(CachedZnode? root, StoredSettings earlier, ILogger logger)
    {
        var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        var sources = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var child in root?.Children.Values ?? [])
            Add(child.Name, child);
        return new StoredSettings(values) { Exists = root is not null };

        void Add(string key, CachedZnode znode)
        {
            if (znode.IsHidden || !Utf8.IsValid(znode.Data.Span))
            {
                logger.SettingNotReadable(znode.Path, znode.IsHidden ? "its ACL hides it" : "its data is not UTF-8");
                var kept = earlier.Values.Where(each => IsWithin(each.Key, key));
                foreach (var (name, value) in kept.DefaultIfEmpty(new(key, null)))
                    values[name] = value;
            }
            else if (Encoding.UTF8.GetString(znode.Data.Span).TrimStart('\uFEFF') is not "" and var text)
            {
                if (sources.TryGetValue(key, out var other))
                    logger.SettingNotReadable(other, $"{znode.Path} gives the same key. Delete one of the two");
                (values[key], sources[key]) = (text, znode.Path);
            }

            foreach (var (name, child) in znode.Children)
                Add(ConfigurationPath.Combine(key, name), child);
        }
    }

    /// <summary>Returns the key of an unreadable znode at or above a key, or null.</summary>
    public string? UnreadableAt(string key) => Array.Find(_unreadable, above => IsWithin(key, above));

    /// <summary>Returns the names of the children of a section that lead to unreadable znodes.</summary>
    public IEnumerable<string> UnreadableBelow(string section) =>
        from key in _unreadable
        where key.Length > section.Length && IsWithin(key, section)
        select key[(section.Length + 1)..].Split(':')[0];

    /// <summary>Returns a copy of <paramref name="data"/> with the changes since the earlier settings.</summary>
    public Dictionary<string, string?> Update(IDictionary<string, string?> data, StoredSettings earlier)
    {
        var updated = new Dictionary<string, string?>(data, StringComparer.OrdinalIgnoreCase);
        foreach (var (key, _) in earlier.Values.Except(values))
            updated.Remove(key);
        foreach (var (key, value) in values.Except(earlier.Values).Where(each => each.Value is not null))
            updated[key] = value;
        return updated;
    }

    public bool IsSameAs(StoredSettings other) =>
        values.Count == other.Values.Count && !values.Except(other.Values).Any();

    private static bool IsWithin(string key, string section) =>
        $"{key}:".StartsWith($"{section}:", StringComparison.OrdinalIgnoreCase);
}
