using System.Reflection;

namespace Quoll.Interop;

public sealed class TierTests
{
    // After a test was renamed, it would silently change its tier.
    [Fact]
    public void Each_pattern_of_the_tiers_matches_a_test()
    {
        var tests = (from type in typeof(Tiers).Assembly.GetExportedTypes()
                     from method in type.GetMethods()
                     where method.GetCustomAttribute<FactAttribute>() is not null
                     select $"{type.FullName}.{method.Name}").ToList();

        Assert.All(
            [.. Tiers.Server, .. Tiers.Features, .. Tiers.Extended],
            (string pattern) => Assert.Contains(tests, test => Tiers.Matches(pattern.Split('(')[0], test)));
    }
}
