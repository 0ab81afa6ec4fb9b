using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Interop.Shell;

/// <summary><c>queue</c> and <c>partitions</c>, on what real consumers and members have stored.</summary>
public sealed class WorkerCommandTests
{
    private const string First = "entry-100-0000000000";
    private const string Second = "entry-100-0000000001";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [EachServer]
    public async Task The_status_lists_items_in_work_failing_and_dead_and_exits_with_1_on_an_alert(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        await using var client = await ConnectAsync(server);
        Run(server, "quoll queue /q --add later --not-before 1h").Success();
        var later = Assert.Single((await client.GetChildrenAsync("/q/entries", Token)).Names);
        Assert.Equal(
            ["queue|length|delayed|oldest|in work|failing|dead", "/q|1|1|-|0|0|0"],
            Rows(Run(server, "quoll queue /q").Success())[..2]);
        await FailAsync(client, "poison", maxAttempts: 1);
        Run(server, "quoll queue /q --add slow").Success();
        await using var slow = await new WorkQueue(client, "/q", new() { Identity = "web\n1" }).TakeAsync(Token);
        await FailAsync(client, "unlucky", maxAttempts: null);

        var (text, json) = (Run(server, "quoll queue /q"), Run(server, "quoll queue /q -o json"));

        Assert.Equal((1, 1), (text.ExitCode, json.ExitCode));
        Assert.Collection(
            Rows(text)[1..],
            row => Assert.Equal("/q|3|1|-|1|1|1", row),
            row => Assert.Empty(row),
            row => Assert.Equal("item|state|consumer|attempts|since|next attempt|error", row),
            row => Assert.Matches(@"^entry-100-\d+\|in work\|web 1\|1\|20[^|]+Z\|-\|-$", row),
            row => Assert.Matches(@"\|failing\|web2\|(1\|-\|20[^|]+Z|[2-9]\|-\|[^|]+)\|IOException: unlucky$", row),
            row => Assert.Matches(@"\|dead\|web2\|1\|-\|-\|IOException: poison$", row),
            row => Assert.Matches($@"^{later}\|delayed\|-\|0\|-\|20[^|]+Z\|-$", row));
        Assert.Matches(@"\A/q: .*dead letter.*\n\z", text.Errors);
        var status = JsonNode.Parse(json.Output)!;
        Assert.Equal("3 1 1 1 1", Fields(status, "count", "delayed", "inWork", "failing", "dead"));
        Assert.Equal("dead", $"{Assert.Single(status["alerts"]!.AsArray())}");
        Assert.Equal("in work web\n1 1", Fields(status["items"]![0]!, "state", "consumer", "attempts"));
        Assert.Equal(3, status["items"]!.AsArray().Count);
        Assert.Equal($"{later} delayed", Fields(Assert.Single(status["untried"]!.AsArray())!, "name", "state"));
    }

    [Theory]
    [EachServer]
    public async Task Items_and_dead_letters_are_shown_retried_and_dropped(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        await using var client = await ConnectAsync(server);
        foreach (var data in (string[])["one", "two", "three"])
            await FailAsync(client, data, maxAttempts: 1);
        var dead = JsonNode.Parse(Run(server, "quoll queue /q -o json").Output)!["items"]!.AsArray()
            .Select(item => $"{item!["name"]}").ToArray();

        var shown = Run(server, $"quoll queue /q --show {dead[0]}").Success().Output;
        var dropped = Run(server, $"quoll queue /q --drop {dead[0]}").Success();
        var again = Run(server, $"quoll queue /q --drop {dead[0]}");
        var retried = Run(server, $"quoll queue /q --retry {dead[2]}").Success().Output;
        var rest = Run(server, "quoll queue /q --retry-dead").Success().Output;

        Assert.Matches(@"(?s)\nstate = dead\n.*\nattempts = 1\n.*\nerror = IOException: one\ndata = one\n\z", shown);
        Assert.Contains($"quoll undelete /q/dead/entries/{dead[0]}\n", dropped.Errors);
        Assert.Equal(1, again.ExitCode);
        Assert.Contains($"has no item or dead letter {dead[0]}.", again.Errors);
        Assert.StartsWith($"{dead[2]} was enqueued again as entry-100-", retried);
        Assert.Equal("1 dead letter was enqueued again\n", rest);
        var queue = new WorkQueue(client, "/q");
        await using WorkItem two = await queue.TakeAsync(Token), three = await queue.TakeAsync(Token);
        Assert.Equal(("two", "three"), (TextOf(two), TextOf(three)));

        Run(server, $"quoll queue /q --retry {three.Path.Split('/')[^1]}").Success();
        Run(server, $"quoll queue /q --drop {two.Path.Split('/')[^1]}").Success();
        await Deadline.UntilAsync(Patience, "both claims are lost",
            () => Task.FromResult(three.Lost.IsCancellationRequested && two.Lost.IsCancellationRequested));
        Assert.Equal(1, await queue.CountAsync(Token));
    }

    [Theory]
    [EachServer]
    public async Task Bulk_actions_continue_after_a_missing_or_refused_item_and_then_exit_with_1(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        await using var client = await ConnectAsync(server);
        foreach (var data in (string[])["closed", "two", "three", "four"])
            await FailAsync(client, data, maxAttempts: 1);
        var dead = List("--list-dead").Select(letter => $"{letter["path"]}").ToArray();
        Run(server, $"quoll setAcl {dead[0]} ip:192.0.2.1:cdrwa").Success();

        var misplaced = Run(server, $"quoll queue /q/dead --retry {dead[1]}");
        var retried = Run(server, $"quoll queue /q --retry {dead[0]} {First} {dead[1]}");
        var dropped = Run(server, $@"printf '%s\r\n' /other {dead[2]} '' | quoll queue /q --drop -");
        Run(server, $"quoll queue --drop {dead[3]} /q").Success();

        Assert.Equal((1, 1, 1), (misplaced.ExitCode, retried.ExitCode, dropped.ExitCode));
        Assert.Contains("quoll queue /q --retry", misplaced.Errors);
        Assert.Matches($@"\A{dead[0]}: .*\n.*has no item or dead letter {First}.*\n\z", retried.Errors);
        Assert.Matches(@"\A'/other' is neither the name nor the path.*\nTo undo .*\n\z", dropped.Errors);
        Assert.Equal("waiting two", Fields(Assert.Single(List("--list")), "state", "data"));
        Assert.Equal("name", Assert.Single(Assert.Single(List("--list-dead")).AsObject()).Key);

        IEnumerable<JsonNode> List(string option) => Run(server, $"quoll queue /q {option}").Success().Output
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!);
    }

    [Theory]
    [EachServer]
    public async Task A_pause_can_be_repeated_and_is_an_alert_but_no_lock(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        var locks = Run(server, "quoll queue /q --add one > /dev/null && quoll locks /").Success().Output;

        var paused = Run(server, "quoll queue /q --pause && quoll queue /q --pause").Success();
        var status = Run(server, "quoll queue /q");

        Assert.Equal("/q is paused\n/q is paused\n", paused.Output);
        Assert.Equal((1, "/q: The queue is paused.\n"), (status.ExitCode, status.Errors));
        Assert.Equal(locks, Run(server, "quoll locks /").Success().Output);
        Run(server, "quoll queue /q --resume && quoll queue /q --resume && quoll queue /q").Success();
    }

    [Theory]
    [EachServer]
    public async Task No_item_is_added_to_a_plain_queue_even_if_that_is_drained(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        await using var client = await ConnectAsync(server);
        await new QuollShell(server.Address).ScriptAsync(
            "create /busy", "create -s /busy/entry-100-", "create /drained", "create -s /drained/entry-100-",
            "delete /drained/entry-100-0000000000", "create /unused", "create /unlisted '' world:anyone:c");

        foreach (var path in (string[])["/busy", "/drained"])
        {
            var refused = Run(server, $"quoll queue {path} --add one");
            Assert.Equal(1, refused.ExitCode);
            Assert.Contains("looks like a lock or a plain queue", refused.Errors);
            Assert.DoesNotContain("entries", (await client.GetChildrenAsync(path, Token)).Names);
        }

        foreach (var path in (string[])["/unused", "/unlisted", "/mail/urgent", "/mail"])
            Run(server, $"quoll queue {path} --add one").Success();
    }

    [Theory]
    [EachServer]
    public async Task An_added_item_has_its_exact_data_its_priority_and_its_time(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        await using var client = await ConnectAsync(server);

        var first = Run(server, "quoll queue /q --add -- -y").Success();
        var second = Run(server, @"printf '\377\n' | quoll queue /q --add").Success();
        Run(server, "quoll queue /q --add urgent --priority 7").Success();
        Run(server, "quoll queue /q --add late --not-before '2100-01-01 01:00+01:00'").Success();
        var full = Run(server, "quoll queue /q --add more --max-items 4");

        Assert.Contains("there was no queue at /q, so it was created", first.Errors);
        Assert.Equal(($"{Second}\n", ""), (second.Output, second.Errors));
        Assert.Equal(1, full.ExitCode);
        Assert.Contains("/q has at least 4 items", full.Errors);
        Assert.Equal(
            ["entry-007-0000000002", First, Second, "entry-100-4102444800000-0000000003"],
            (await client.GetChildrenAsync("/q/entries", Token)).Names.Order(StringComparer.Ordinal));
        var shown = JsonNode.Parse(Run(server, $"quoll queue /q --show {First} -o json").Output)!;
        Assert.Equal("waiting 100 -y", Fields(shown, "state", "priority", "data"));
        Assert.EndsWith("\nbase64 = /wo=\n", Run(server, $"quoll queue /q --show {Second}").Output);
    }

    [Theory, Trait("server", "Quoll")]
    [InlineData(true, $"^{Second}$")]
    [InlineData(false, "The item was added, but the reply was lost")]
    public async Task An_item_whose_reply_is_lost_is_added_once_and_reported_as_added(bool canBeFound, string output)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var client = await ConnectAsync(server);
        Run(server, "quoll queue /q --add one").Success();
        await using var hooks = new RequestHooks();
        hooks.LoseReplyTo(OpCode.Multi);
        AclEntry[] unreadable = [new(Permissions.Admin, "world", "anyone")];
        if (!canBeFound)
            hooks.Before(OpCode.GetChildren2, 1, () => client.SetAclAsync("/q/entries", unreadable).AsTask());

        var printed = await new QuollShell(hooks.To(server.Address)).DoAsync("queue", "/q", "--add", "two");

        Assert.Contains(printed, line => Regex.IsMatch(line, output));
        Assert.Contains(OpCode.GetChildren2, hooks.Sent);
        await client.SetAclAsync("/q/entries", AclEntry.Open);
        Assert.Equal(2, (await client.GetChildrenAsync("/q/entries", Token)).Names.Length);
    }

    [Theory]
    [EachServer]
    public async Task A_path_without_a_queue_or_a_group_is_named_and_stays_as_it_is(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        Run(server, "quoll create /app").Success();
        string[] actions = ["", $"--show {First}", $"--retry {First}", "--retry-dead", "--drop x", "--list", "--pause"];

        foreach (var path in (string[])["/app", "/none"])
        {
            foreach (var action in actions)
                Assert.Equal($"1 {path}: There is no queue at this path.\n", All($"quoll queue {path} {action}"));
            Assert.Equal($"1 {path}: There is no partition group at this path.\n", All($"quoll partitions {path}"));
        }

        Assert.Contains("\"alerts\":[\"missing\"]", Run(server, "quoll queue /app -o json").Output);
        Assert.Equal("[app, zookeeper]\n[]\n", Run(server, "quoll ls / && quoll ls /app").Output);

        string All(string line)
        {
            var run = Run(server, line);
            return $"{run.ExitCode} {run.Output}{run.Errors}";
        }
    }

    [Fact]
    [Trait("server", "Quoll")]
    public async Task A_queue_without_sequence_numbers_says_so()
    {
        const string Jump = "/q/entries/quoll-raises-counter-to-2147483646";
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        Run(server, $"quoll queue /q --add a && quoll multi 'create {Jump}' 'delete {Jump}'").Success();

        var last = Run(server, "for data in b c d; do quoll queue /q --add $data; done");

        Assert.Equal(1, last.ExitCode);
        Assert.Contains("sequence numbers", last.Errors);
    }

    [Fact]
    [Trait("server", "Quoll")]
    public async Task A_wrong_command_line_changes_nothing()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        (string Words, string Message)[] mistakes =
        [
            ("/q --add x --retry-dead", "Use either --retry-dead or --add."),
            ("/q --add x y", "--add takes one argument"),
            ("/q --pause --resume", "Use either --pause or --resume."),
            ("/q --drop x --dry-run", "--dry-run"),
            ("/q --drop x -", "For standard input, pass only -"),
            ("/q --priority 5", "--priority needs --add."),
            ("/q x", "To enqueue data, add --add."),
            ("/q --add $UNSET < /dev/null", "The data is missing"),
            ("/q --add x --priority 1000", "--priority must be from 0 to 999."),
            ("/q --add x --max-items 0", "--max-items must be from 1 to 1000000."),
            ("/q --add x --not-before 14:30", "expected a delay such as 10m"),
            ("/ --add x", "The root cannot be a queue."),
        ];

        foreach (var (words, message) in mistakes)
        {
            var run = Run(server, $"quoll queue {words}");
            Assert.Equal(2, run.ExitCode);
            Assert.Contains(message, run.Errors);
        }

        Assert.Equal("[zookeeper]\n", Run(server, "quoll ls /").Output);
    }

    [Fact]
    [Trait("server", "Quoll")]
    public async Task A_terminal_gets_no_control_character_of_an_item_or_an_error()
    {
        Prerequisites.Require("script");
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var client = await ConnectAsync(server);
        await FailAsync(client, "\e[2J", maxAttempts: null);

        var shown = Run(server, $"script -qec '$QUOLL queue /q; $QUOLL queue /q --show {First}' /dev/null").Output;

        Assert.DoesNotContain("\e[2J", shown, StringComparison.Ordinal);
        Assert.Equal(3, shown.AsSpan().Count(@"\u001b[2J"));
    }

    [Theory]
    [EachServer]
    public async Task A_group_shows_its_members_its_failing_partitions_and_its_end(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        await using var client = await ConnectAsync(server);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var fails = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = new PartitionGroup(client, "/g", 8).RunAsync("web1", async (lease, token) =>
        {
            await (lease.Partition is 2 or 3 ? fails.Task.WaitAsync(token) : Task.Delay(Timeout.Infinite, token));
            throw new IOException("no mail server");
        }, stop.Token);
        await UntilAsync(status => status is { Count: 8, Unowned: [] });
        Assert.Equal(
            [
                "group|partitions|members|unowned|failing|stuck", "/g|8|1|-|-|-", "",
                "member|session|count|partitions", $"web1|0x{(await client.GetSessionAsync(Token)).Id:x}|8|0-7",
            ],
            Rows(Run(server, "quoll partitions /g").Success()));

        fails.SetResult();
        await UntilAsync(status => status.Failing.Count == 2);
        var (text, json) = (Run(server, "quoll partitions /g"), Run(server, "quoll partitions /g -o json"));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        var ended = Run(server, "quoll partitions /g");

        Assert.Equal((1, 1, 1), (text.ExitCode, json.ExitCode, ended.ExitCode));
        Assert.Matches(@"^/g\|8\|1\|[^|]+\|2-3\|-$", Rows(text)[1]);
        Assert.Matches("(?m)^/g: .*no mail server", text.Errors);
        Assert.Contains("\"failing\":[2,3]", json.Output);
        Assert.Equal("web1", $"{JsonNode.Parse(json.Output)!["owners"]![0]!["id"]}");
        Assert.Equal("/g|8|0|0-7|-|-", Rows(ended)[^1]);
        Assert.Contains("/g: The group has no members.", ended.Errors);

        Task UntilAsync(Func<PartitionStatus, bool> holds) => Deadline.UntilAsync(
            Patience, "the group has settled", async () => holds(await PartitionStatus.ReadAsync(client, "/g", Token)));
    }

    [Fact]
    public async Task On_a_small_heap_a_long_queue_has_a_partial_status_and_a_list_is_refused()
    {
        const string Small = "export DOTNET_GCHeapHardLimit=1400000; quoll";
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var client = await ConnectAsync(server);
        Run(server, "quoll queue /q --add first").Success();
        var batch = new Transaction();
        while (batch.Count < 3000)
            batch.Create("/q/entries/entry-100-", default, CreateMode.PersistentSequential);
        for (var round = 0; round < 30; round++)
            await client.CommitAsync(batch, Token);

        var (partial, list) = (Run(server, $"{Small} queue /q"), Run(server, $"{Small} queue /q --list"));

        Assert.Matches(@"^/q\|90001\|\?\|20[^|]+Z\|0\|0\|0$", Rows(partial.Success())[1]);
        Assert.Contains("too little memory", partial.Errors);
        Assert.Contains("\"delayed\":null", Run(server, $"{Small} queue /q -o json").Output);
        Assert.Contains("\"delayed\":0", Run(server, "quoll queue /q -o json").Output);
        Assert.Equal(1, list.ExitCode);
        Assert.Contains("This needs 90001 names", list.Errors);
        Assert.Contains("a plain queue", Run(server, $"{Small} queue /q/entries --add x").Errors);
    }

    /// <summary>Adds an item, and runs a consumer until the item has failed, with its data as the error.</summary>
    private static async Task FailAsync(ZooKeeperClient client, string data, int? maxAttempts)
    {
        var queue = new WorkQueue(client, "/q", new() { MaxAttempts = maxAttempts, Identity = "web2" });
        await queue.EnqueueAsync(Encoding.UTF8.GetBytes(data), cancellationToken: Token);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var running = queue.RunAsync(ThrowAsync, stop.Token);
        var path = maxAttempts is null ? "/q" : "/q/dead";
        await Deadline.UntilAsync(Patience, "the item has failed", async () =>
            (await QueueStatus.ReadAsync(client, path, Token)).Items
                .Any(item => item.LastError == $"IOException: {data}"));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);

        static Task ThrowAsync(WorkItem item, CancellationToken token) => throw new IOException(TextOf(item));
    }

    // Without a log, the failures that the tests cause would go to standard error.
    internal static async Task<ZooKeeperClient> ConnectAsync(ServerProcess server) =>
        await ZooKeeperClient.ConnectAsync(
            new ZooKeeperClientOptions
            {
                ConnectionString = server.Address,
                LoggerFactory = NullLoggerFactory.Instance,
            },
            Token);

    private static string TextOf(WorkItem item) => Encoding.UTF8.GetString(item.Data.Span);

    private static string Fields(JsonNode json, params string[] names) =>
        string.Join(' ', names.Select(name => json[name]));

    private static string[] Rows(CommandRun run) =>
        [.. run.Output.TrimEnd().Split('\n').Select(line => Regex.Replace(line, "  +", "|"))];

    internal static CommandRun Run(ServerProcess server, string line)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", $"quoll() {{ \"$QUOLL\" \"$@\"; }}; {line}"]);
        start.Environment["QUOLL"] = ServerCommand.QuollProgram;
        start.Environment["QUOLL_SERVER"] = server.Address;
        return CommandRun.Of(start);
    }
}
