using Quoll.Client;
using Quoll.Jobs;
using Quoll.Recipes.Watching;

namespace Quoll.Cli.Shell;

/// <summary><c>cron</c> without a program: lists the jobs of a subtree. Exits with 1 if one needs attention.</summary>
internal static class CronStatus
{
    /// <summary>So many jobs are read at once, and shown in one table. This bounds the memory.</summary>
    private const int Page = 256;

    public static async Task ShowAsync(Invocation invocation, string root)
    {
        var client = await invocation.ConnectAsync();
        await client.SyncAsync(root, invocation.Stop);
        var (found, troubled) = (0, 0);
        await foreach (var paths in FindAsync(invocation, root).Chunk(Page))
        {
            var jobs = await Task.WhenAll(paths.Select(path => ReadAsync(client, path, invocation.Stop)));
            Show(invocation, jobs);
            found += jobs.Length;
            troubled += jobs.Count(job => job.Alerts.Any());
        }

        if (found == 0)
            throw new ShellException($"Found no scheduled job in {root}.");
        if (troubled > 0)
            invocation.ExitCode = ExitCode.Refused;
    }

    // The search begins at the records, because a job whose copies have all died has no election.
    private static async IAsyncEnumerable<string> FindAsync(Invocation invocation, string root)
    {
        var count = 0;
        await foreach (var visited in ReadableWalk.OfAsync(invocation, root))
        {
            invocation.Console.Progress(++count, "znodes read");
            if (visited is { Name: JobPlan.RecordName, Depth: > 0, Children: [] })
                yield return ZnodePaths.ParentOf(visited.Path);
        }
    }

    private static async Task<JobStatus> ReadAsync(ZooKeeperClient client, string path, CancellationToken stop)
    {
        var job = new JobStatus(path, DateTimeOffset.UtcNow);
        try
        {
            var election = await client.TryGetChildrenAsync(Subtree.Join(path, JobPlan.LeaderName), stop);
            job = job with { Copies = election?.Names.Length ?? 0 };
            var record = await client.GetAsync(Subtree.Join(path, JobPlan.RecordName), stop);
            return job with { Record = JobRecord.Read(record.Data) };
        }
        catch (Exception e) when (e is InvalidDataException or NoAuthException or NoNodeException)
        {
            return job with { WhyUnreadable = e.Message };
        }
    }

    private static void Show(Invocation invocation, JobStatus[] jobs)
    {
        var lines = invocation.Format == OutputFormat.Json
            ? jobs.Select(job => JsonAnswer.Write(job.ToJson()))
            : TextTable.Write(JobStatus.Heads, jobs.Select(job => job.ToRow()));
        foreach (var line in lines)
            invocation.Console.Line(line);
        foreach (var job in jobs)
        {
            foreach (var (_, text) in job.Alerts)
                invocation.Console.Error($"{job.Path}: {text}".ReplaceLineEndings(" "));
        }
    }
}
