using System.Text;
using Quoll.Protocol.Checksums;

namespace Quoll.Tests.Protocol.Checksums;

public class Crc32Tests
{
    [Theory]
    [InlineData("", 0x00000000u)]
    [InlineData("a", 0xE8B7BE43u)]
    [InlineData("123456789", 0xCBF43926u)]
    [InlineData("The quick brown fox jumps over the lazy dog", 0x414FA339u)]
    public void Known_texts_have_their_known_values(string text, uint expected)
    {
        var bytes = Encoding.ASCII.GetBytes(text);

        Assert.Equal(expected, Crc32.Append(0, bytes));
        Assert.Equal(expected, Crc32.AppendTables(0, bytes));
    }

    [Fact]
    public void The_checksum_agrees_with_the_definition_for_every_length_offset_and_initial_value()
    {
        var random = new Random(20260214);
        var bytes = new byte[5100];
        random.NextBytes(bytes);

        foreach (var length in Lengths(random))
        {
            var part = bytes.AsSpan(random.Next(64), length);
            var before = (uint)random.NextInt64(1L << 32);
            var expected = Naive(before, part);

            Assert.Equal(expected, Crc32.Append(before, part));
            Assert.Equal(expected, Crc32.AppendTables(before, part));
            if (Crc32.IsFoldingSupported && length >= 16)
                Assert.Equal(expected, Crc32.AppendFolding(before, part));
        }
    }

    [Fact]
    public void The_checksum_can_be_computed_in_two_parts()
    {
        var random = new Random(20260215);
        var bytes = new byte[333];
        random.NextBytes(bytes);
        var whole = Naive(0, bytes);

        for (var split = 0; split <= bytes.Length; split++)
            Assert.Equal(whole, Crc32.Append(Crc32.Append(0, bytes.AsSpan(0, split)), bytes.AsSpan(split)));
    }

    private static uint Naive(uint crc, ReadOnlySpan<byte> bytes)
    {
        crc = ~crc;
        foreach (var value in bytes)
        {
            crc ^= value;
            for (var bit = 0; bit < 8; bit++)
                crc = (crc & 1) == 0 ? crc >> 1 : (crc >> 1) ^ 0xEDB88320;
        }

        return ~crc;
    }

    /// <summary>All short lengths, where the vector paths begin and end, and some long ones.</summary>
    private static int[] Lengths(Random random) =>
        [.. Enumerable.Range(0, 401), .. Enumerable.Range(0, 400).Select(_ => random.Next(401, 5001)), 5000];
}
