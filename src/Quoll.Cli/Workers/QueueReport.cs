using System.Text.Json.Nodes;
using Quoll.Recipes;
using Quoll.Recipes.Queues;
using static Quoll.Cli.WorkerText;

namespace Quoll.Cli;

/// <summary>Prints the status of a work queue, or one of its items.</summary>
internal static class QueueReport
{
    private const string PartialNote =
        "This process has too little memory for the names of all items. So the delayed items are not counted, and the "
        + "oldest is that of a sample.";

    private static readonly string[] QueueHeads =
        ["queue", " length", " delayed", "oldest", " in work", " failing", " dead"];

    private static readonly string[] ItemHeads =
        ["item", "state", "consumer", " attempts", "since", "next attempt", "error"];

    /// <summary>Prints the status. Sets the exit code to 1 if the queue needs attention.</summary>
    public static async Task ShowAsync(Invocation invocation, string path)
    {
        var (client, stop) = (await invocation.ConnectAsync(), invocation.Stop);
        await client.SyncAsync(path, stop);
        var status = await QueueStatus.ReadAsync(client, path, stop);

        // The operator needs the names of dead letters to show, retry or drop them.
        var letters = status.Dead > 0 ? await QueueStatus.ReadAsync(client, new QueuePaths(path).Dead, stop) : null;
        var dead = letters?.Letters ?? [];
        invocation.Show(
            () => status.Alerts.Contains("missing") ? "" : ToText(path, status, dead),
            () => ToJson(path, status, dead));
        var unlisted = status.Count + status.Dead - status.Items.Count - status.Untried.Count - dead.Count;
        if (unlisted > 0)
            invocation.Console.Note($"Not listed: {unlisted} more. --list and --list-dead print all.");
        if (status.IsPartial)
            invocation.Console.Note(PartialNote);
        if (await QueueCommand.OwnerAsync(client, path, stop) is { } owner)
            invocation.Console.Note($"These are the dead letters of {owner}.");
        else if (status.IsIdle)
            invocation.Console.Note(QueueStatus.IdleHint);
        Alert(invocation, path, status.Reasons);
    }

    /// <summary>Prints an item with its data.</summary>
    public static void Show(Invocation invocation, StoredItem item)
    {
        var data = JsonAnswer.Data(item.Znode.Data, invocation.Bytes);
        var (status, state) = Describe(item);
        invocation.Show(
            () => $"""
                path = {item.Path}
                state = {state}
                priority = {item.Priority}
                enqueued = {Cell(item.EnqueuedAt)}
                {(item.IsDead ? $"set aside = {Cell(item.SetAsideAt)}" : $"due = {Cell(item.DueAt)}")}
                attempts = {status.Attempts}
                consumer = {Cell(status.Consumer)}
                in work since = {Cell(status.InWorkSince)}
                next attempt = {Cell(status.NextAttempt)}
                error = {Cell(status.LastError)}
                {data.Key} = {data.Value?.GetValue<string>()}
                """,
            () => ToJson(item, invocation.Bytes));
    }

    public static JsonObject ToJson(StoredItem item, ByteFormat bytes)
    {
        var json = ToJson(Describe(item));
        (json["path"], json["priority"]) = (item.Path, item.Priority);
        (json["enqueuedAt"], json["dueAt"]) = (item.EnqueuedAt.UtcDateTime, item.DueAt.UtcDateTime);
        json["setAsideAt"] = item.SetAsideAt?.UtcDateTime;
        json.Add(JsonAnswer.Data(item.Znode.Data, bytes));
        return json;
    }

    private static Row Describe(StoredItem item) => item.Status switch
    {
        var status when item.IsDead => new(status with { NextAttempt = null }, "dead"),
        var status when item.Claim is not null || status.Attempts > 0 => new(status, StateOf(status)),
        var status when item.DueAt > item.EnqueuedAt && item.DueAt > DateTimeOffset.UtcNow => new(status, "delayed"),
        var status => new(status, "waiting"),
    };

    private static string StateOf(QueueItemStatus item) =>
        item.InWorkSince is not null ? "in work" : item.IsDelayed ? "delayed" : "failing";

    private static IEnumerable<Row> Tried(QueueStatus status, IReadOnlyList<QueueItemStatus> dead) =>
        status.Items.Select(item => new Row(item, StateOf(item))).Concat(dead.Select(item => new Row(item, "dead")));

    private static IEnumerable<Row> Untried(QueueStatus status) =>
        status.Untried.Select(item => new Row(item, item.NextAttempt is null ? "waiting" : "delayed"));

    private static string ToText(string path, QueueStatus status, IReadOnlyList<QueueItemStatus> dead)
    {
        string[] figures =
        [
            path, $"{status.Count}", status.IsPartial ? "?" : $"{status.Delayed}", Cell(status.Oldest),
            $"{status.InWork}", $"{status.Failing}", $"{status.Dead}",
        ];
        var rows = Tried(status, dead).Concat(Untried(status)).Select(each => ToRow(each.Item, each.State));
        return Paragraphs(Table(QueueHeads, [figures]), Table(ItemHeads, [.. rows]));
    }

    private static string[] ToRow(QueueItemStatus item, string state) =>
    [
        item.Name, state, Cell(item.Consumer), $"{item.Attempts}", Cell(item.InWorkSince), Cell(item.NextAttempt),
        Cell(item.LastError),
    ];

    private static JsonObject ToJson(string path, QueueStatus status, IReadOnlyList<QueueItemStatus> dead) => new()
    {
        ["path"] = path,
        ["count"] = status.Count,
        ["delayed"] = status.IsPartial ? null : status.Delayed,
        ["oldest"] = status.Oldest?.UtcDateTime,
        ["inWork"] = status.InWork,
        ["failing"] = status.Failing,
        ["dead"] = status.Dead,
        ["alerts"] = JsonAnswer.Array(status.Alerts),
        ["items"] = JsonAnswer.Array(Tried(status, dead), ToJson),

        // A script that drops all of "items" must not drop sound ones.
        ["untried"] = JsonAnswer.Array(Untried(status), ToJson),
    };

    private static JsonObject ToJson(Row row) => new()
    {
        ["name"] = row.Item.Name,
        ["state"] = row.State,
        ["consumer"] = row.Item.Consumer,
        ["attempts"] = row.Item.Attempts,
        ["inWorkSince"] = row.Item.InWorkSince?.UtcDateTime,
        ["nextAttempt"] = row.Item.NextAttempt?.UtcDateTime,
        ["lastError"] = row.Item.LastError,
    };

    private sealed record Row(QueueItemStatus Item, string State);
}
