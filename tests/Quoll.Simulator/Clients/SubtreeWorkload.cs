using Quoll.Protocol;

namespace Quoll.Simulator.Clients;

/// <summary>All clients build and remove one small subtree, with ClickHouse's changes and with plain ones.</summary>
internal static class SubtreeWorkload
{
    public const string Root = "/x";

    public static bool Includes(Operation change) =>
        change.Parts.Append(change).Any(part => part.Path.StartsWith(Root, StringComparison.Ordinal));

    // A server without the extensions would close the connection for one outside a multi.
    public static Operation Next(Simulation simulation)
    {
        var random = simulation.Random;
        if (simulation.Traits.AllHaveExtensions && random.Next(2) == 0)
            return Change(random);
        var path = random.Next(2) == 0 ? Path(random) : "";
        var ancestors = Enumerable.Range(1, path.Length / 2)
            .Select(depth => new Operation(OpCode.CreateIfNotExists, path[..(2 * depth)]));
        var others = Enumerable.Range(0, random.Next(1, 4)).Select(_ => Change(random));
        return new Operation(OpCode.Multi, "") { Parts = [.. ancestors, .. others] };
    }

    private static Operation Change(Random random) => random.Next(10) switch
    {
        0 => new(OpCode.Create, Path(random)),
        1 => new(OpCode.Delete, Path(random)),
        2 => new(OpCode.CheckNotExists, Path(random)) { Version = random.Next(-1, 2) },
        3 or 4 => new(OpCode.RemoveRecursive, Path(random)) { Version = random.Next(-1, 8) },
        _ => new(OpCode.CreateIfNotExists, Path(random)) { Ephemeral = random.Next(3) == 0 },
    };

    // Each name has one letter.
    private static string Path(Random random) =>
        Root + string.Concat(Enumerable.Range(0, random.Next(4)).Select(_ => random.Next(2) == 0 ? "/a" : "/b"));
}
