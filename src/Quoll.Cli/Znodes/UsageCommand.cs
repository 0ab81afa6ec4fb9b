using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;

namespace Quoll.Cli;

/// <summary><c>du</c>: adds up the znodes and the data of subtrees.</summary>
internal static class UsageCommand
{
    // Roughly the memory of a znode without name and data. A leak often consists of empty znodes.
    private const int BytesOfZnode = 100;

    public static Command Create(ShellContext shell)
    {
        var path = ShellCommands.PathOrRoot(shell);
        var depth =
            ShellCommands.Value<int?>("--depth", "Number of levels to list; 1 by default, all with --top.", "depth");
        var top = ShellCommands.Value<int?>("--top", "List the subtrees that need the most memory.", "number");
        var help = "Show how many znodes and bytes of data each subtree has.\nquoll du --top 10\nquoll du --depth 2 /";
        return shell.Define("du", help, async invocation =>
        {
            var count = invocation.Get(top);
            if (count < 1)
                throw new UsageException("--top must be at least 1.");
            var max = invocation.Get(depth) ?? (count is null ? 1 : int.MaxValue);
            var sums = SumAsync(invocation, invocation.Get(path)).Where(sum => sum.Depth <= max);
            var sorted = count is null
                ? (await sums.ToListAsync(invocation.Stop)).OrderByDescending(sum => (sum.Bytes, sum.Znodes))
                : (await LargestAsync(sums, count.Value, max)).OrderByDescending(sum => sum.Memory);
            foreach (var sum in sorted)
                invocation.Show(sum.ToText, sum.ToJson);
        }, path, depth, top);
    }

    // A subtree with nine tenths of its size in one child would only repeat that child's line.
    private static async Task<IEnumerable<Sum>> LargestAsync(IAsyncEnumerable<Sum> sums, int count, int maxDepth)
    {
        var largest = new PriorityQueue<Sum, long>();
        await foreach (var sum in sums.Where(sum => sum.Depth == maxDepth || sum.LargestChild < sum.Memory * 0.9))
        {
            largest.Enqueue(sum, sum.Memory);
            if (largest.Count > count)
                largest.Dequeue();
        }

        return largest.UnorderedItems.Select(item => item.Element).OrderBy(sum => sum.Path, StringComparer.Ordinal);
    }

    // Returns each subtree when the walk leaves it.
    private static async IAsyncEnumerable<Sum> SumAsync(Invocation invocation, string root)
    {
        var open = new Stack<Sum>();
        await foreach (var visited in ReadableWalk.OfAsync(invocation, root))
        {
            while (open.Count > visited.Depth)
                yield return Close();
            open.Push(new Sum(visited));
        }

        while (open.Count > 0)
            yield return Close();

        Sum Close()
        {
            var sum = open.Pop();
            if (open.TryPeek(out var parent))
                parent.Add(sum);
            return sum;
        }
    }

    private sealed class Sum(Visited root)
    {
        private bool _isPartial = root.IsListRefused;

        public string Path { get; } = root.Path;

        public int Depth { get; } = root.Depth;

        public long Bytes { get; private set; } = root.Stat.DataLength;

        public long Znodes { get; private set; } = 1;

        public long Memory { get; private set; } = BytesOfZnode + root.Name.Length + root.Stat.DataLength;

        public long LargestChild { get; private set; }

        public void Add(Sum child)
        {
            Bytes += child.Bytes;
            Znodes += child.Znodes;
            Memory += child.Memory;
            LargestChild = Math.Max(LargestChild, child.Memory);
            _isPartial |= child._isPartial;
        }

        public string ToText() => string.Create(
            CultureInfo.InvariantCulture,
            $"{Bytes,12} bytes {Znodes,9} znodes  {Path}{(_isPartial ? " (partial)" : "")}");

        public JsonObject ToJson()
        {
            var json = new JsonObject { ["path"] = Path, ["bytes"] = Bytes, ["znodes"] = Znodes };
            if (_isPartial)
                json["partial"] = true;
            return json;
        }
    }
}
