namespace Quoll.Tests;

/// <summary>
/// The trait of a test that is too slow for <c>./test.sh quick</c> and <c>./test.sh</c>. CI runs <see cref="Lint"/> and
/// <see cref="Features"/>. A test with <see cref="Extended"/> is only in that tier, whatever its class has.
/// </summary>
/// <remarks>
/// <see cref="Features"/> runs beside real servers, at a lower priority. A test can take ten times as long there.
/// </remarks>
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
