namespace Quoll.Tests;

/// <summary>The trait of a long test, which <c>./test.sh</c> and CI leave to <c>./test.sh extended</c>.</summary>
internal static class Tier
{
    public const string Trait = "tier";
    public const string Extended = "extended";

    public static TRow InExtendedTier<TRow>(this TRow row)
        where TRow : TheoryDataRowBase
    {
        row.Traits[Trait] = [Extended];
        return row;
    }
}
