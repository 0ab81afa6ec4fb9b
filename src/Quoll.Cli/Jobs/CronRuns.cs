using System.Globalization;
using System.Text.Json.Nodes;
using Quoll.Jobs;

namespace Quoll.Cli;

/// <summary><c>cron --runs</c>: lists the recent runs of one job, newest first.</summary>
internal static class CronRuns
{
    private const string None = "-";

    private static readonly string[] Heads = ["due", "started", " seconds", "by", " attempt", "outcome", "detail"];

    public static async Task ShowAsync(Invocation invocation, JobControl control)
    {
        IReadOnlyList<JobRunInfo> runs;
        try
        {
            runs = await control.GetRunsAsync(invocation.Stop);
        }
        catch (InvalidOperationException e)
        {
            throw new ShellException(e.Message);
        }

        var isJson = invocation.Format == OutputFormat.Json;
        foreach (var line in isJson ? runs.Select(run => JsonAnswer.Write(ToJson(run))) : ToTable(runs))
            invocation.Console.Line(line);
        if (runs.Count == 0)
            invocation.Console.Note("The job has not run yet.");
    }

    // A gap after the oldest run is not shown, because every job that has run for a while has one.
    private static List<string> ToTable(IReadOnlyList<JobRunInfo> runs)
    {
        var lines = TextTable.Write(Heads, runs.Select(ToRow)).ToList();
        for (var older = runs.Count - 1; older > 0; older--)
        {
            if (runs[older - 1].IsAfterGap)
                lines.Insert(older + 1, "(other runs, if any, are not listed)");
        }

        return lines;
    }

    // A line break in a record must not begin a row of its own.
    private static string[] ToRow(JobRunInfo run)
    {
        var seconds = run.Duration?.TotalSeconds.ToString("0.000", CultureInfo.InvariantCulture);
        string[] cells =
        [
            $"{run.Due:u}", run.Started is { } started ? $"{started:u}" : None, seconds ?? None, run.By ?? None,
            $"{run.Attempt}", run.Outcome, run.Detail ?? "",
        ];
        return Array.ConvertAll(cells, cell => cell.ReplaceLineEndings(" "));
    }

    private static JsonObject ToJson(JobRunInfo run) => new()
    {
        ["due"] = run.Due.UtcDateTime,
        ["started"] = run.Started?.UtcDateTime,
        ["seconds"] = run.Duration?.TotalSeconds,
        ["by"] = run.By,
        ["attempt"] = run.Attempt,
        ["outcome"] = run.Outcome,
        ["detail"] = run.Detail,
        ["afterGap"] = run.IsAfterGap,
    };
}
