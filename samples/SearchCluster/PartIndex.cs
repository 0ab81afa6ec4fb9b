using System.Text.RegularExpressions;

namespace Quoll.Samples.SearchCluster;

/// <summary>A paragraph that matches a query.</summary>
/// <param name="Document">The paragraph's page and number.</param>
/// <param name="Score">How often the words of the query occur in it.</param>
/// <param name="Text">The beginning of the paragraph.</param>
internal sealed record Hit(string Document, int Score, string Text);

/// <summary>A full-text index of the paragraphs in one part of the collection.</summary>
internal sealed class PartIndex
{
    public const int Parts = 3;
    public const int MaxHits = 10;
    private const int Beginning = 100;
    private readonly Dictionary<string, string> _texts = [];
    private readonly Dictionary<string, Dictionary<string, int>> _occurrences = new(StringComparer.OrdinalIgnoreCase);

    private PartIndex(int part) => Part = part;

    public int Part { get; }

    /// <summary>Reads the collection and indexes this part's paragraphs; the parts get the paragraphs in turn.</summary>
    public static PartIndex Build(int part)
    {
        var index = new PartIndex(part);
        var turn = 0;
        foreach (var page in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "documents")).Order())
        {
            foreach (var (number, paragraph) in File.ReadAllText(page).Split("\n\n").Index())
            {
                if (turn++ % Parts == part - 1)
                    index.Add($"{Path.GetFileName(page)} {number + 1}", paragraph);
            }
        }

        return index;
    }

    /// <summary>Returns the hits with the highest scores.</summary>
    public IEnumerable<Hit> Search(string query) =>
        (from word in Words(query).Distinct(StringComparer.OrdinalIgnoreCase)
         where _occurrences.ContainsKey(word)
         from occurrence in _occurrences[word]
         group occurrence.Value by occurrence.Key into document
         let score = document.Sum()
         orderby score descending, document.Key
         select new Hit(document.Key, score, _texts[document.Key])).Take(MaxHits);

    private static IEnumerable<string> Words(string text) => Regex.Matches(text, @"\w+").Select(match => match.Value);

    private void Add(string document, string text)
    {
        _texts[document] = text[..Math.Min(text.Length, Beginning)];
        foreach (var word in Words(text).GroupBy(word => word, StringComparer.OrdinalIgnoreCase))
        {
            if (!_occurrences.TryGetValue(word.Key, out var documents))
                _occurrences[word.Key] = documents = [];
            documents[document] = word.Count();
        }
    }
}
