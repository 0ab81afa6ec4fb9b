using System.Text;
using Microsoft.AspNetCore.Http;
using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Client;
using Quoll.Core;
using Quoll.Jobs;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Recipes.Discovery;
using Quoll.Recipes.Partitioning;
using Quoll.Recipes.Queues;
using Quoll.Server.Status;

namespace Quoll.Admin.Api;

/// <summary>Reports jobs, queues, partition groups and services. Their commands' code decides the alerts.</summary>
internal sealed class WorkReader(ZnodeReader znodes, TreeQuestions tree)
{
    /// <summary><see cref="TreeReads"/> reserves the memory of each list, or refuses it.</summary>
    private const int AllNames = int.MaxValue;

    private const int BytesShown = 80;

    public async Task<WorkListAnswer> FindAsync(ApiRequest asked, int limit)
    {
        await RequireQuorumAsync();
        var (found, more, withheld) = await tree.FindWorkAsync(asked, limit);
        var all = new List<WorkAnswer>();
        foreach (var work in found.OrderBy(each => each.Path, StringComparer.Ordinal))
        {
            asked.Left.ThrowIfCancellationRequested();
            try
            {
                var answer = await ReadAsync(work, asked);
                all.Add(answer with { Runs = null, Items = null, Untried = null, Members = null, Instances = null });
            }
            catch (ApiException e) when (e.Code is "no-auth" or "no-node")
            {
                // What was deleted since the walk is not withheld.
                withheld += e.Code == "no-auth" ? 1 : 0;
            }
            catch (ApiException e) when (e.Code is "busy" or "too-much")
            {
                all.Add(AnswerOf(work, [("unreadable", e.Message)]));
            }
        }

        return new WorkListAnswer(more, withheld, all);
    }

    public async Task<WorkAnswer> ReadAsync(ApiRequest asked)
    {
        await RequireQuorumAsync();
        var kind = await znodes.AskAsync(about =>
        {
            var (all, node) = ZnodeReader.Find(about, asked.Path, Permissions.Read, asked.Identities);
            return WorkSigns.KindAt(all, node, new NameGuard(about, asked.Identities));
        });
        var work = await ReadAsync(new FoundWork(asked.Path, kind ?? throw NoWork(asked.Path)), asked);
        if (work.Queue is null)
            return work;
        work = work with { DeadLettersOf = await QueueRepairs.OwnerAsync(work.Path, znodes.ExistsAsync) };
        var (queue, letters) = (new QueuePaths(work.Path), new QueuePaths(new QueuePaths(work.Path).Dead));
        var dead = work.Queue is { Dead: > 0 }
            ? await ReadAsync(asked, reads => QueueStatus.ReadAsync(reads, letters.Root, AllNames))
            : null;
        return await znodes.AskAsync(about => work with
        {
            Items = [.. work.Items!.Select(item => WithData(about, queue, item, asked))],
            Untried = [.. work.Untried!.Select(item => WithData(about, queue, item, asked))],
            DeadLetters = dead?.Letters.Select(item => WithData(about, letters, Describe(item), asked)).ToList(),
        });
    }

    private static QueueItemAnswer WithData(
        Introspection about, QueuePaths queue, QueueItemAnswer item, ApiRequest asked)
    {
        var node = about.Tree.Find(Encoding.UTF8.GetBytes(queue.Item(item.Name)));
        if (node == 0 || !about.MayUse(node, Permissions.Read, asked.Identities))
            return item;
        var data = about.Tree.DataOf(node);
        var start = Encoding.UTF8.GetString(data[..Math.Min(data.Length, BytesShown)]);
        var text = data.Length > BytesShown ? $"{start.TrimEnd('\uFFFD')}…" : start;
        return item with { Since = about.Tree.StatOf(node).Ctime, Text = text };
    }

    private static ApiException NoWork(string path) => new(
        StatusCodes.Status404NotFound, "no-node", $"There is no job, queue, partition group or service at {path}.");

    private static WorkAnswer AnswerOf(FoundWork work, IEnumerable<(string Name, string Text)> reasons) =>
        new(work.Path, work.Kind, [.. reasons.Select(reason => new AlertAnswer(reason.Name, reason.Text))]);

    private static WorkAnswer Describe(FoundWork work, JobState state)
    {
        // A viewer needs only the record. Hidden instances have no number in the answer.
        var known = state.Record is null ? state : state with { Error = null };
        var answer = AnswerOf(work, JobAlerts.Of(known, state.Record?.Last?.Detail));
        if (state.Record is not { } record)
        {
            return state.Error switch
            {
                NoNodeException => throw NoWork(work.Path),
                NoAuthException e => throw ApiException.NoAuth(e.Message),
                _ => answer,
            };
        }

        var runs = JobRunList.Of(record).ConvertAll(Describe);
        var job = Describe(record, state.Copies, runs) with { Delay = state.Delay };
        return answer with { Job = job, Runs = runs };
    }

    private static JobAnswer Describe(JobRecord record, int? instances, List<JobRunAnswer> runs)
    {
        // Beyond a gap, the list keeps only failures.
        var recent = runs.TakeWhile((_, at) => at == 0 || !runs[at - 1].IsAfterGap)
            .Where(run => run.Outcome != "running").Take(JobRunList.MaxRuns).ToList();
        return new JobAnswer(
            instances, record.IsPaused, record.Schedule, record.TimeZone, record.Next.ToUnixTimeMilliseconds(),
            record.LastSuccess?.ToUnixTimeMilliseconds(), runs.FirstOrDefault(), recent.Count,
            recent.Count(run => run.Outcome != "succeeded"));
    }

    private static JobRunAnswer Describe(ListedRun run) => new(
        run.Due.ToUnixTimeMilliseconds(), run.Attempt, run.By, run.Started?.ToUnixTimeMilliseconds(),
        run.Duration?.TotalMilliseconds, run.Outcome, run.Detail, run.IsAfterGap);

    private static WorkAnswer Describe(FoundWork work, QueueStatus status) => AnswerOf(work, status.Reasons) with
    {
        Queue = new(
            status.Count, status.InWork, status.Delayed, status.Failing, status.Dead,
            status.Oldest?.ToUnixTimeMilliseconds(), status.IsPaused, status.IsIdle),
        Items = [.. status.Items.Select(Describe)],
        Untried = [.. status.Untried.Select(Describe)],
    };

    private static QueueItemAnswer Describe(QueueItemStatus item) => new(
        item.Name, item.Attempts, item.Consumer, item.InWorkSince?.ToUnixTimeMilliseconds(), item.LastError,
        item.NextAttempt?.ToUnixTimeMilliseconds());

    private static WorkAnswer Describe(FoundWork work, PartitionStatus status) => AnswerOf(work, status.Reasons) with
    {
        Partitions = new(
            status.Count, status.Owners.Count, PartitionRanges.Write(status.Unowned),
            PartitionRanges.Write(status.Failing), PartitionRanges.Write(status.Stuck), status.LastError),
        Members = [.. status.Owners.Select(owner => Describe(owner, status.Reports.GetValueOrDefault(owner)))],
    };

    private static PartitionMemberAnswer Describe(PartitionOwner owner, PartitionReport? report) => new(
        owner.Id, $"0x{owner.SessionId:x}", owner.Partitions.Count, PartitionRanges.Write(owner.Partitions),
        PartitionRanges.Write(report?.Failing ?? []), PartitionRanges.Write(report?.Stuck ?? []),
        report is { Failing.Count: > 0 } ? report.Error : null);

    private static WorkAnswer Describe(FoundWork work, ServiceStatus status) => AnswerOf(work, status.Reasons) with
    {
        Service = new(status.Instances.Count, status.Tally),
        Instances = [.. status.Instances.Select(Describe)],
    };

    private static InstanceAnswer Describe(ListedInstance listed) =>
        new(listed.Instance.Id, listed.State, listed.Address, listed.Session);

    private Task<WorkAnswer> ReadAsync(FoundWork work, ApiRequest asked) =>
        ReadAsync(asked, async reads => work.Kind switch
        {
            WorkSigns.Job => Describe(work, await JobState.ReadAsync(reads, work.Path)),
            WorkSigns.Queue => Describe(work, await QueueStatus.ReadAsync(reads, work.Path, AllNames)),
            WorkSigns.Service => Describe(work, await ServiceStatus.ReadAsync(reads, work.Path)),
            _ => Describe(work, await PartitionStatus.ReadAsync(reads, work.Path)),
        });

    private async Task<T> ReadAsync<T>(ApiRequest asked, Func<TreeReads, Task<T>> read)
    {
        using var reads = new TreeReads(znodes, asked.Identities);
        try
        {
            return await read(reads);
        }
        catch (NoAuthException e)
        {
            throw ApiException.NoAuth(e.Message);
        }
        catch (InvalidDataException e)
        {
            throw TreeReads.TooMuch(e.Message.TrimEnd('.'));
        }
    }

    // A server in read-only mode serves an old tree, in which everything looks overdue.
    private async Task RequireQuorumAsync()
    {
        if (await znodes.AskAsync(about => about.IsReadOnly))
            throw ApiException.NoQuorum();
    }
}
