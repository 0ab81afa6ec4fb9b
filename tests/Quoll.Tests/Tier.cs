namespace Quoll.Tests;

/// <summary>
/// The trait of a test that is too slow for <c>./test.sh quick</c> and <c>./test.sh</c>. CI runs <see cref="Lint"/> and
/// <see cref="Features"/>. A test with <see cref="Extended"/> is only in that tier, whatever its class has.
/// </summary>
internal static class Tier
{
    public const string Trait = "tier";
    public const string Lint = "lint";
    public const string Features = "features";
    public const string Extended = "extended";

    public static TRow InExtendedTier<TRow>(this TRow row)
        where TRow : TheoryDataRowBase
    {
        row.Traits[Trait] = [Extended];
        return row;
    }
}
