namespace Quoll.Simulator.Mutants;

/// <summary>
/// A change that breaks the sources, and that the simulator must notice. The first line of its file describes it. The second line has
/// the simulator's arguments or the unit tests to run, if the usual runs do not show the mutant. Then follow, for each place, a line
/// <c>&gt;&gt;&gt;</c> with the source file, the text to replace, a line <c>=== put</c>, the new text, and a line <c>&lt;&lt;&lt;</c>.
/// </summary>
public sealed record Mutant(string Name, string Why, string Arguments, IReadOnlyList<(string File, string Find, string Put)> Places)
{
    public const string Directory = "tests/Quoll.Simulator/Mutants";

    /// <summary>All mutants, by name.</summary>
    public static IReadOnlyList<Mutant> ReadAll(string root) =>
    [
        .. System.IO.Directory.EnumerateFiles(Path.Combine(root, Directory), "*.mutant").Order(StringComparer.Ordinal).Select(Read),
    ];

    /// <summary>
    /// Returns the places whose text is missing in the sources, or occurs more than once. The mutant must then be adjusted.
    /// </summary>
    public IEnumerable<string> Misfits(string root) =>
        from place in Places
        let count = File.ReadAllText(Path.Combine(root, place.File)).Split(place.Find).Length - 1
        where count != 1
        select $"{Name}: the text to replace occurs {count} times in {place.File}";

    /// <summary>Changes the sources below a directory. The returned action restores them.</summary>
    public Action Apply(string root)
    {
        var originals = Places.Select(place => Path.Combine(root, place.File)).Distinct().ToDictionary(path => path, File.ReadAllText);
        foreach (var (file, find, put) in Places)
        {
            var path = Path.Combine(root, file);
            File.WriteAllText(path, File.ReadAllText(path).Replace(find, put, StringComparison.Ordinal));
        }

        return () =>
        {
            foreach (var (path, text) in originals)
                File.WriteAllText(path, text);
        };
    }

    private static Mutant Read(string path)
    {
        var text = File.ReadAllText(path).ReplaceLineEndings("\n");
        var places = new List<(string, string, string)>();
        foreach (var block in text.Split("\n>>> ").Skip(1))
        {
            var (file, rest) = Cut(block, "\n");
            var (find, put) = Cut("\n" + rest, "\n=== put\n");
            places.Add((file.Trim(), find[1..], Cut("\n" + put, "\n<<<\n").Before is { Length: > 0 } with ? with[1..] : ""));
        }

        var (why, more) = Cut(text, "\n");
        var arguments = Cut(more, "\n").Before.Trim();
        return new Mutant(Path.GetFileNameWithoutExtension(path), why, arguments, places);
    }

    private static (string Before, string After) Cut(string text, string at)
    {
        var index = text.IndexOf(at, StringComparison.Ordinal);
        return index < 0
            ? throw new InvalidDataException($"no [{at.Trim()}] in [{text}]")
            : (text[..index], text[(index + at.Length)..]);
    }
}
