using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Tools.Locks;

namespace Quoll.Cli;

/// <summary>Commands that show whole subtrees.</summary>
internal static class TreeCommands
{
    public static IEnumerable<Command> All(ShellContext shell) => [Tree(shell), new FindCommand(shell).Create()];

    private static Command Tree(ShellContext shell)
    {
        var path = ShellCommands.PathOrRoot(shell);
        var depth = new Option<int>("--depth") { Description = "Maximum number of levels.", DefaultValueFactory = _ => int.MaxValue };
        var help = "Draw the subtree of a znode.\nquoll tree --depth 2 /";
        return shell.Define("tree", help, StreamedOutput.Of(async invocation =>
        {
            var (drawing, max) = (new TreeDrawing(), invocation.Get(depth));
            await foreach (var visited in ReadableWalk.OfAsync(invocation, invocation.Get(path), ChildrenOf))
                invocation.Show(() => drawing.Add(visited), () => ToJson(visited));

            string[] ChildrenOf(Visited parent) =>
                parent.Depth < max ? ContenderName.InQueueOrder(parent.Children) : [];
        }), path, depth);
    }

    public static JsonObject ToJson(Visited visited) => visited.IsListRefused
        ? new() { ["path"] = visited.Path, ["stat"] = null }
        : new() { { "path", visited.Path }, JsonAnswer.Stat(visited.Stat) };
}

/// <summary>Draws the lines of a tree. The number of a parent's children determines whether a sibling follows.</summary>
internal sealed class TreeDrawing
{
    // For each level, how many children are still to come.
    private readonly List<int> _left = [];

    public string Add(Visited visited)
    {
        _left.RemoveRange(Math.Min(visited.Depth, _left.Count), Math.Max(0, _left.Count - visited.Depth));
        var line = visited.Path;
        if (visited.Depth > 0)
        {
            _left[^1]--;
            var stem = string.Concat(_left.Take(visited.Depth - 1).Select(left => left > 0 ? "│   " : "    "));
            line = $"{stem}{(_left[^1] > 0 ? "├── " : "└── ")}{visited.Name}";
        }

        _left.Add(visited.Children.Length);
        return visited.IsEphemeral ? $"{line} (0x{visited.Stat.EphemeralOwner:x})" : line;
    }
}
