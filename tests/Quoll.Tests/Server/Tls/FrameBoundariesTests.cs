using Quoll.Server.Tls;

namespace Quoll.Tests.Server.Tls;

public sealed class FrameBoundariesTests
{
    [Fact]
    public void Each_frame_ends_a_piece_however_the_bytes_are_split()
    {
        byte[] bytes = [0, 0, 0, 2, 7, 7, 0, 0, 0, 0, 0, 0, 1, 1, .. new byte[257], 0, 0, 0, 1, 9];
        int[] frameEnds = [6, 10, 271, 276];
        for (var size = 1; size <= bytes.Length; size++)
        {
            var (frames, ends) = (new FrameBoundaries(), new List<int> { 0 });
            var writeEnds = Enumerable.Range(1, bytes.Length).Where(end => end % size == 0 || end == bytes.Length).ToList();
            foreach (var end in writeEnds)
            {
                while (ends[^1] < end)
                    ends.Add(ends[^1] + frames.Advance(bytes.AsSpan(ends[^1]..end)));
            }

            Assert.Equal(frameEnds.Union(writeEnds).Order(), ends.Skip(1));
        }
    }
}
