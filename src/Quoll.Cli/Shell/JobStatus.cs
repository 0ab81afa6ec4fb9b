using System.Text.Json;
using System.Text.Json.Nodes;
using Quoll.Jobs;

namespace Quoll.Cli.Shell;

/// <summary>The record and the number of copies of a scheduled job, which <c>cron</c> shows as its status.</summary>
internal sealed record JobStatus(string Path, DateTimeOffset ReadAt)
{
    public static readonly string[] Heads =
        ["job", "schedule", "zone", " copies", "last run", "outcome", "last success", "next run"];

    private const string None = "-";
    private static readonly TimeSpan MaxOverdue = TimeSpan.FromMinutes(10);

    /// <summary>The number of candidates in the job's election; null if they cannot be listed.</summary>
    public int? Copies { get; init; }

    public JobRecord? Record { get; init; }

    public string? WhyUnreadable { get; init; }

    /// <summary>The reasons why the job needs attention. Scripts rely on their names.</summary>
    public IEnumerable<(string Name, string Text)> Alerts
    {
        get
        {
            if (WhyUnreadable is not null)
                yield return ("unreadable", WhyUnreadable);
            if (Copies == 0)
                yield return ("noCopies", "No copy is ready to run the job.");
            if (Record?.Last is { Outcome: not (JobOutcome.Running or JobOutcome.Succeeded) } last)
            {
                var name = NameOf(last.Outcome);
                yield return (name, $"The run for {last.Due:u} has the outcome {name} ({last.By}): {last.Detail}");
            }

            if (Record is { Next: var next } && ReadAt - next > MaxOverdue)
                yield return ("overdue", $"The run for {next:u} is overdue: no copy can lead, or a run has not ended.");
        }
    }

    // A line break in a record must not begin a row of its own.
    public string[] ToRow() =>
    [
        Path, Record?.Schedule.ReplaceLineEndings(" ") ?? None, Record?.TimeZone.ReplaceLineEndings(" ") ?? None,
        Copies is { } copies ? $"{copies}" : None, TimeOf(Record?.Last?.Due),
        Record is null ? "unreadable" : Record.Last is { } last ? NameOf(last.Outcome) : None,
        TimeOf(Record?.LastSuccess), TimeOf(Record?.Next),
    ];

    public JsonObject ToJson() => new()
    {
        ["path"] = Path,
        ["copies"] = Copies,
        ["alerts"] = JsonAnswer.Array(Alerts.Select(alert => alert.Name)),
        ["record"] = Record is null ? null : JsonSerializer.SerializeToNode(Record, JobJson.Default.JobRecord),
    };

    private static string NameOf(JobOutcome outcome) => outcome.ToString().ToLowerInvariant();

    private static string TimeOf(DateTimeOffset? time) => time is null ? None : $"{time:u}";
}
