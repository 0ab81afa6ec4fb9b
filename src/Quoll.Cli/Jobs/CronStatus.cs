using System.Text.Json;
using System.Text.Json.Nodes;
using Quoll.Jobs;
using Quoll.Protocol;

namespace Quoll.Cli;

/// <summary><c>cron</c> without a program: lists the jobs of a subtree. Exits with 1 if one needs attention.</summary>
internal static class CronStatus
{
    /// <summary>So many jobs are read at once, and shown in one table. This bounds the memory.</summary>
    private const int Page = 256;

    private const string None = "-";

    private static readonly string[] Heads =
        ["job", "schedule", "zone", " copies", "last run", "outcome", "last success", "next run"];

    public static async Task ShowAsync(Invocation invocation, string root)
    {
        var client = await invocation.ConnectAsync();
        await client.SyncAsync(root, invocation.Stop);
        var (found, troubled) = (0, 0);
        await foreach (var paths in FindAsync(invocation, root).Chunk(Page))
        {
            var jobs = await Task.WhenAll(
                paths.Select(path => JobControl.ReadStatusAsync(client, path, invocation.Stop)));
            Show(invocation, jobs);
            foreach (var alert in jobs.SelectMany(job => job.Reasons.Select(reason => $"{job.Path}: {reason.Text}")))
                invocation.Console.Error(alert.ReplaceLineEndings(" "));
            foreach (var job in jobs.Where(job => job is { Delay: not null, Alerts: [] }))
                invocation.Console.Note($"{job.Path}: {job.Delay}");
            found += jobs.Length;
            troubled += jobs.Count(job => job.Alerts.Count > 0);
        }

        if (found == 0)
            throw new ShellException($"Found no scheduled job in {root}.");
        if (troubled > 0)
            invocation.ExitCode = ExitCode.Refused;
    }

    // The search begins at the records, because a job whose copies have all died has no election.
    private static async IAsyncEnumerable<string> FindAsync(Invocation invocation, string root)
    {
        await foreach (var visited in ReadableWalk.OfAsync(invocation, root))
        {
            if (visited is { Name: JobState.RecordName, Depth: > 0, Children: [] })
                yield return ZnodePath.ParentOf(visited.Path);
        }
    }

    /// <summary>Prints jobs as a table or as JSON.</summary>
    public static void Show(Invocation invocation, JobStatus[] jobs)
    {
        var lines = invocation.Format == OutputFormat.Json
            ? jobs.Select(job => JsonAnswer.Write(ToJson(job)))
            : TextTable.Write(Heads, jobs.Select(ToRow));
        foreach (var line in lines)
            invocation.Console.Line(line);
    }

    // A line break in a record must not begin a row of its own.
    private static string[] ToRow(JobStatus job) =>
    [
        job.Path, job.Record?.Schedule.ReplaceLineEndings(" ") ?? None,
        job.Record?.TimeZone.ReplaceLineEndings(" ") ?? None, job.Copies is { } copies ? $"{copies}" : None,
        TimeOf(job.LastDue),
        job.Record is null ? "unreadable" : job.Record.Last is { } last ? JobResult.NameOf(last.Outcome) : None,
        TimeOf(job.LastSuccess), job.IsPaused ? "paused" : TimeOf(job.Next),
    ];

    private static JsonObject ToJson(JobStatus job) => new()
    {
        ["path"] = job.Path,
        ["copies"] = job.Copies,
        ["alerts"] = JsonAnswer.Array(job.Alerts),
        ["record"] = job.Stored is null ? null : ToJson(job.Stored),
        ["paused"] = job.IsPaused,
        ["failures"] = job.Failures,
    };

    // Scripts search this output for the words of the last run, so it leaves the earlier runs out.
    private static JsonNode? ToJson(JobRecord record) =>
        JsonSerializer.SerializeToNode(record with { Runs = null }, JobJson.Default.JobRecord);

    private static string TimeOf(DateTimeOffset? time) => time is null ? None : $"{time:u}";
}
