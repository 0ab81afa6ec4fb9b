using System.ComponentModel;
using System.Reflection;
using Quoll.Server.Config;
using Quoll.Server.Status;
using Quoll.Tests.Server.Config;
using Quoll.Tools.Findings;
using static Quoll.Tests.Docs.GeneratedTables;

namespace Quoll.Tests.Docs;

/// <summary>The <see cref="GeneratedTables"/> of keys, metrics, four-letter words and findings.</summary>
public sealed class ServerReferenceTests : ConfigScratch
{
    [Fact]
    public void Each_supported_key_has_a_meaning() =>
        Repository.AssertNone(SupportedKeys.All.Where(key => !key.Meaning.Contains('.')).Select(key => key.Name));

    [Fact]
    public void The_page_has_all_keys()
    {
        // Keys that share a default, a source and a meaning share a row, in the topic of the first.
        var rows = SupportedKeys.All.GroupBy(key => (key.Default, Source: SourceOf(key), Meaning: MeaningOf(key)))
            .ToList();
        var supported =
            from topic in SupportedKeys.Topics
            let cells = rows.Where(row => topic.Keys.Contains(row.First()))
                .Select(row => new[] { NamesOf(row), DefaultOf(row.First()), row.Key.Source, row.Key.Meaning })
            select (topic.Name, Table(["key", "default", "Apache reads", "meaning"], cells));
        var others =
            from key in OtherKeys.All
            group key by key.Support into keys
            let cells = keys.GroupBy(ReasonOf).Select(row => new[] { NamesOf(row), row.Key })
            select (keys.Key.ToString().ToLowerInvariant(), Table(["key", "remark"], cells));

        Check("keys.md", supported.Concat(others));
    }

    [Fact]
    public void The_page_has_all_metrics()
    {
        Check("metrics.md", ("mntr", TableOf(inMntr: true)), ("others", TableOf(inMntr: false)));

        static string TableOf(bool inMntr) => Table(
            ["metric", "kind, unit", "meaning"],
            from metric in MetricTable.All
            where metric.InMntr == inMntr
            let kind = $"{metric.Kind.ToString().ToLowerInvariant()}, {metric.Unit}".TrimEnd(',', ' ')
            select new[] { Code(metric.Name), kind, metric.Help });
    }

    [Fact]
    public void The_page_has_all_four_letter_words()
    {
        var allowed = Good().Commands;
        var rows =
            from word in WordNames.Described
            let byDefault = allowed.Contains(word.Name) ? "yes" : "no"
            let withoutQuorum = FourLetterWords.NeedsQuorum(word.Name) ? "no" : "yes"
            select new[] { Code(word.Name), word.Prints, byDefault, withoutQuorum };

        Check("four-letter-words.md", ("words", Table(["word", "prints", "open by default", "without quorum"], rows)));
    }

    [Fact]
    public void The_page_has_all_findings()
    {
        var rows =
            from kind in Enum.GetValues<FindingKind>()
            let meaning = typeof(FindingKind).GetField($"{kind}")!.GetCustomAttribute<DescriptionAttribute>()!
            select new[] { Code(kind.Code()), meaning.Description };

        Check("findings.md", ("findings", Table(["code", "meaning"], rows)));
    }

    private static string NamesOf(IEnumerable<ConfigKey> keys) =>
        Code(keys.Select(key => key.IsPrefix ? $"{key.Name}*" : key.Name));

    private static string SourceOf(ConfigKey key) => key.Source switch
    {
        ApacheSource.QuollOnly => "Quoll only",
        ApacheSource.FileOnly => "file",
        ApacheSource.FlagOnly => "flag",
        _ => "both",
    };

    private static string MeaningOf(ConfigKey key) =>
        key.Meaning + (key.Reload == KeyReload.NeedsRestart ? "" : " *Reloadable.*") + (key.IsOwn ? " *Own.*" : "");

    private static string DefaultOf(ConfigKey key) => key.Default is { Length: > 0 } text ? Code(text) : "";

    private static string ReasonOf(ConfigKey key) =>
        key.Harmless.Count == 0 ? key.Instead : $"{key.Instead} ({Code(key.Harmless)})";
}
