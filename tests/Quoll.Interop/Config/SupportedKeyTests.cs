using System.Reflection;
using Quoll.Interop.Docs;

namespace Quoll.Interop.Config;

/// <summary>Compares the supported keys in docs/reference/keys.md with those of <see cref="KeysAttribute"/>.</summary>
public sealed class SupportedKeyTests
{
    /// <summary>The keys whose effect cannot be seen from outside.</summary>
    private static readonly string[] Unobserved =
    [
        // The server recognises a store by its content, and checks only the spelling of its type.
        "ssl.keyStore.type", "ssl.quorum.keyStore.type", "metricsProvider.ssl.keyStore.type",
        "ssl.trustStore.type", "ssl.quorum.trustStore.type", "metricsProvider.ssl.trustStore.type",
    ];

    private static IEnumerable<string> Supported =>
        from line in File.ReadLines(Path.Combine(NewUser.Root, "docs", "reference", "keys.md"))
            .TakeWhile(line => line != "## Keys without effect")
        let cells = line.Split('|', StringSplitOptions.TrimEntries)
        where cells is ["", ['`', ..], ..]
        from name in cells[1].Split(", ")
        select name.Trim('`');

    private static IEnumerable<string> Observed =>
        from type in typeof(KeysAttribute).Assembly.GetExportedTypes()
        from method in type.GetMethods()
        where method.GetCustomAttribute<FactAttribute>() is { Skip: null, Explicit: false }
        from keys in method.GetCustomAttributes<KeysAttribute>()
        from name in keys.Names
        select name;

    [Fact]
    public void Every_supported_key_has_a_test_that_observes_its_effect() => AssertNone(Supported.Except(Observed).Except(Unobserved));

    [Fact]
    public void Tests_name_only_supported_keys() => AssertNone(Observed.Concat(Unobserved).Except(Supported));

    [Fact]
    public void A_key_with_a_test_is_not_listed_as_unobserved() => AssertNone(Unobserved.Intersect(Observed));

    // Assert.Empty would show only the first few.
    private static void AssertNone(IEnumerable<string> keys)
    {
        var list = string.Join(", ", keys);
        Assert.True(list.Length == 0, list);
    }
}
