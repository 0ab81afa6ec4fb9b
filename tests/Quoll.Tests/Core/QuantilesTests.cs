using Quoll.Core;

namespace Quoll.Tests.Core;

public sealed class QuantilesTests
{
    private static readonly double[] Shares = [0.5, 0.9, 0.99, 1];

    [Fact]
    public void Quantiles_are_right_to_within_an_eighth()
    {
        var quantiles = new Quantiles();
        for (var value = 1; value <= 10_000; value++)
            quantiles.Add(value);

        var found = quantiles.At(Shares, new Instant(1));

        foreach (var (share, value) in Shares.Zip(found))
            Assert.InRange(value, 10_000 * share, 10_000 * share * 1.125);
    }

    [Fact]
    public void Small_values_are_exact_and_very_large_ones_are_counted()
    {
        var quantiles = new Quantiles();
        foreach (var value in (long[])[0, 3, 15, long.MaxValue])
            quantiles.Add(value);

        var found = quantiles.At([0.25, 0.5, 0.75, 1], new Instant(1));

        Assert.Equal([0, 3, 15], found[..3]);
        Assert.True(found[3] > 1L << 40);
    }

    [Fact]
    public void Values_are_forgotten_after_ten_minutes()
    {
        const int Minute = 60_000;
        var quantiles = new Quantiles();
        Assert.Empty(quantiles.At(Shares, new Instant(10 * Minute)));
        quantiles.Add(7);

        Assert.Equal([7, 7, 7, 7], quantiles.At(Shares, new Instant(16 * Minute)));
        quantiles.Add(9);
        Assert.Equal([7, 9, 9, 9], quantiles.At(Shares, new Instant(17 * Minute)));
        Assert.Equal([9, 9, 9, 9], quantiles.At(Shares, new Instant(22 * Minute)));
        Assert.Empty(quantiles.At(Shares, new Instant(28 * Minute)));
    }
}
