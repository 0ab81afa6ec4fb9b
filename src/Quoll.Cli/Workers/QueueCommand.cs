using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes.Queues;
using Quoll.Recipes.Requests;

namespace Quoll.Cli;

/// <summary><c>queue</c>: checks its command line, and then shows a work queue or changes it.</summary>
internal sealed class QueueCommand(ShellContext shell)
{
    private const string Help =
        "Show or pause a work queue, or list, inspect, retry, drop or add items.\n"
        + "quoll queue /outbox\n"
        + "quoll queue /outbox --show entry-100-0000000007\n"
        + "quoll queue /outbox --list-dead | jq -r .name | quoll queue /outbox --drop -\n"
        + "quoll queue /outbox --add 'hello' --not-before 10m";

    private const string Several = "Takes several names or paths, or - for standard input.";

    private readonly Argument<string> _path = ShellCommands.Path(shell);

    // Further names are arguments. An option with several values would take the path in "--drop NAME PATH".
    private readonly Argument<string[]> _more = new("names") { Arity = ArgumentArity.ZeroOrMore, Hidden = true };

    private readonly Option<bool> _list = new("--list") { Description = "Print all items as JSON lines." };

    private readonly Option<bool> _listDead = new("--list-dead")
    {
        Description = "Print all dead letters as JSON lines.",
    };

    private readonly Option<string> _show = ShellCommands.Value<string>(
        "--show", "Show the data and the attempts of an item or a dead letter, by its name or path.", "name");

    private readonly Option<string> _retry = ShellCommands.Value<string>(
        "--retry", $"Clear an item's pause and failures, and end its claim. A dead letter is enqueued again. {Several}",
        "name...");

    private readonly Option<bool> _retryDead = new("--retry-dead") { Description = "Enqueue all dead letters again." };

    private readonly Option<string> _drop = ShellCommands.Value<string>(
        "--drop", $"Delete an item or a dead letter. Work on the item is cancelled. {Several}", "name...");

    private readonly Option<bool> _pause = new("--pause")
    {
        Description = "Let consumers begin no further item. Items in work finish, and producers continue.",
    };

    private readonly Option<bool> _resume = new("--resume") { Description = "End the pause." };

    private readonly QueueAddition _addition = new();

    private Option[] Actions => [_list, _listDead, _show, _retry, _retryDead, _drop, _pause, _resume, _addition.Flag];

    public Command Create() =>
        shell.Define("queue", Help, RunAsync, [_path, _addition.Data, _more, .. Actions, .. _addition.Options]);

    /// <summary>The queue whose dead letters are at this path, or null.</summary>
    public static Task<string?> OwnerAsync(ZooKeeperClient client, string path, CancellationToken stop) =>
        QueueRepairs.OwnerAsync(path, async znode =>
        {
            try
            {
                return await client.ExistsAsync(znode, stop) is not null;
            }
            catch (NoAuthException)
            {
                return true;
            }
        });

    private static async Task<ZooKeeperClient> OpenAsync(Invocation invocation, string path)
    {
        var client = await invocation.ConnectAsync();
        await client.SyncAsync(path, invocation.Stop);
        return await client.ExistsAsync(new QueuePaths(path).Items, invocation.Stop) is null
            ? throw new ShellException($"{path}: There is no queue at this path.")
            : client;
    }

    private static async Task PauseAsync(Invocation invocation, ZooKeeperClient client, string path, bool isPaused)
    {
        try
        {
            await QueuePause.SetAsync(client, path, isPaused, invocation.Stop);
        }
        catch (NoAuthException e) when (isPaused)
        {
            throw new ShellException(Errors.Explain(e, client,
                $"A pause needs the permission c on {new QueuePaths(path).Taken}, and a to copy that znode's ACL."));
        }

        invocation.Show(
            () => isPaused ? $"{path} is paused" : $"{path} is not paused",
            () => new JsonObject { ["path"] = path, ["paused"] = isPaused });
    }

    private Task RunAsync(Invocation invocation)
    {
        var path = invocation.Get(_path);
        if (path == "/")
            throw new UsageException("The root cannot be a queue. Name the queue's path, such as /outbox.");
        ZnodePaths.ValidateBelowRoot(path);
        var actions = Array.FindAll(Actions, action => invocation.Parsed.GetResult(action) is { Implicit: false });
        if (actions is [var one, var other, ..])
            throw new UsageException($"Use either {one.Name} or {other.Name}.");
        var given = actions.FirstOrDefault();
        string[] words = invocation.Get(_addition.Data) is { } word ? [word, .. invocation.Get(_more) ?? []] : [];
        if (given == _addition.Flag)
        {
            return words.Length <= 1
                ? _addition.RunAsync(invocation, path)
                : throw new UsageException($"{given.Name} takes one argument as its data. Put it in quotes.");
        }

        _addition.RefuseOptions(invocation);
        if (given == _retry || given == _drop)
            return ChangeItemsAsync(invocation, (Option<string>)given, path, words);
        if (words.Length > 0)
            throw new UsageException($"queue takes one path. To enqueue data, add {_addition.Flag.Name}.");
        if (given == _list || given == _listDead)
            return StreamedOutput.Of(listing => ListAsync(listing, path))(invocation);
        return given is null ? QueueReport.ShowAsync(invocation, path) : ActAsync(invocation, given, path);
    }

    private async Task ChangeItemsAsync(Invocation invocation, Option<string> action, string path, string[] more)
    {
        var names = await QueueBulk.ReadNamesAsync(invocation, [invocation.Get(action)!, .. more]);
        var bulk = new QueueBulk(invocation, await OpenAsync(invocation, path), path);
        await (action == _retry ? bulk.RetryAsync(names) : bulk.DropAsync(names));
    }

    private async Task ListAsync(Invocation invocation, string path)
    {
        var repairs = new QueueRepairs(await OpenAsync(invocation, path), path);
        await foreach (var (name, item) in repairs.ListAsync(invocation.Get(_listDead), invocation.Stop))
        {
            var json = item is null ? new JsonObject { ["name"] = name } : QueueReport.ToJson(item, invocation.Bytes);
            invocation.Console.Line(JsonAnswer.Write(json));
        }
    }

    private async Task ActAsync(Invocation invocation, Option action, string path)
    {
        var (client, stop) = (await OpenAsync(invocation, path), invocation.Stop);
        var repairs = new QueueRepairs(client, path);
        if (action == _show)
        {
            var name = invocation.Get(_show)!;
            var item = await repairs.ShowAsync(name, stop) ?? throw new ShellException(repairs.ExplainMissing(name));
            QueueReport.Show(invocation, item);
        }
        else if (action == _retryDead)
        {
            var count = await repairs.RetryDeadAsync(stop);
            invocation.Show(
                () => $"{Plural.Of(count, "dead letter was", "dead letters were")} enqueued again", () => count);
        }
        else
        {
            await PauseAsync(invocation, client, path, action == _pause);
        }
    }
}
