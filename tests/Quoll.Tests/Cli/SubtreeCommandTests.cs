using System.CommandLine;
using Quoll.Cli;
using Quoll.Cli.Backups;
using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Testing;
using Quoll.Tests.Testing;
using Quoll.Tests.Tools;
using Quoll.Tools.Subtrees;

namespace Quoll.Tests.Cli;

/// <summary>What the commands for whole subtrees send, and what they show meanwhile.</summary>
public sealed class SubtreeCommandTests : IAsyncLifetime
{
    private TestEnsemble _zk = null!;
    private ZooKeeperClient _client = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _zk = await Ensembles.StartAsync(new() { ListenOnLoopback = true });
        _client = _zk.CreateClient();
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Theory]
    [InlineData("locks")]
    [InlineData("cron")]
    public async Task Locks_and_jobs_are_read_256_in_a_round_trip(string command)
    {
        await CreateJobsAsync(600);
        using var wire = new Wire(256);
        await using var relay = new RelaySet { OpenStream = socket => new FrameStream(socket, wire.Send, wire.Reply) };

        var (output, _) = await RunAsync($"{command} /jobs", relay.To(_zk.LoopbackConnectionString));

        Assert.True(wire.HasGathered);
        Assert.InRange(wire.MostReads, 1, 256);
        Assert.Equal(600, output.Split('\n').Count(line => line.StartsWith("/jobs/", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("setAcl -R /values world:anyone:cdrwa,ip:10.0.0.1:r")]
    [InlineData("import /values --overwrite --acls replace -f FILE")]
    public async Task The_ACLs_of_a_subtree_are_set_together(string line)
    {
        var file = Path.GetTempFileName();
        foreach (var number in Enumerable.Range(0, 200))
            await _client.PutAsync($"/values/{number}", "old", cancellationToken: Token);
        await File.WriteAllLinesAsync(file, Enumerable.Range(0, 200).Select(number => $"/{number}").Prepend("")
            .Select(path => $$"""{"path":"{{path}}","data":"new","acl":"ip:127.0.0.1:cdrwa"}"""), Token);
        using var gathered = new CountdownEvent(100);
        var (replies, hasGathered) = (0, false);
        await using var relay = new RelaySet { OpenStream = socket => new FrameStream(socket, Send, Reply) };

        await RunAsync(line.Replace("FILE", file, StringComparison.Ordinal), relay.To(_zk.LoopbackConnectionString));

        File.Delete(file);
        Assert.True(hasGathered);

        bool Send(OpCode request)
        {
            if (request == OpCode.SetAcl && !gathered.IsSet)
                gathered.Signal();
            return false;
        }

        // The root goes first, and alone.
        byte[] Reply(OpCode? request, byte[] frame)
        {
            if (request == OpCode.SetAcl && ++replies == 2)
                hasGathered = gathered.Wait(TimeSpan.FromMinutes(1), Token);
            return frame;
        }
    }

    [Theory]
    [InlineData("export /values")]
    [InlineData("cp -r /values /copy")]
    public async Task Large_values_are_read_only_four_megabytes_ahead(string line)
    {
        foreach (var number in Enumerable.Range(0, 40))
            await _client.PutAsync($"/values/{number}/data", new string('x', 512 << 10), cancellationToken: Token);
        using var wire = new Wire(1);
        await using var relay = new RelaySet { OpenStream = socket => new FrameStream(socket, wire.Send, wire.Reply) };

        var (output, _) = await RunAsync(line, relay.To(_zk.LoopbackConnectionString));

        // The root, and eight parents with their values.
        Assert.InRange(wire.MostReads, 1, 17);
        Assert.Matches("^81 znodes were copied|\"/9/data\"", output);
    }

    [Fact]
    public async Task A_znode_that_is_deleted_between_its_list_and_its_data_is_omitted_with_all_below_it()
    {
        await _client.CommitAsync(new Transaction().Create("/a").Create("/a/b").Create("/c"), Token);
        var lists = await Subtree.WalkAsync(_client, "/", SubtreeParts.None, Token)
            .Where(listed => !Subtree.IsOfServer(listed.Path)).ToListAsync(Token);

        // The child has been created again by the time it is read, but an export must not have it without its parent.
        var stage = new DataAhead(
            new NoRetry(_client, Token),
            path => new RequestedContents(_client, path == "/a" ? "/gone" : path, SubtreeParts.Data, Token), budget: 2);

        var walked = await stage.WalkAsync(lists.ToAsyncEnumerable()).ToListAsync(Token);
        Assert.Equal(["/", "/c"], walked.Select(znode => znode.Path));
    }

    [Fact]
    public async Task A_list_that_is_late_and_then_fails_does_not_hold_back_the_znodes_before_it()
    {
        var late = new TaskCompletionSource();
        var stage = new DataAhead(
            new NoRetry(_client, Token), path => new(_client, path, SubtreeParts.Data, Token), budget: 10);
        await using var walk = stage.WalkAsync(ListAsync()).GetAsyncEnumerator(Token);

        Assert.True(await walk.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1), Token));
        late.SetException(new NoAuthException(ErrorCode.NoAuth, "/a", "Refused."));

        await Assert.ThrowsAsync<NoAuthException>(() => walk.MoveNextAsync().AsTask());

        async IAsyncEnumerable<Visited> ListAsync()
        {
            yield return new Visited("/", 0, default, ["a"]);
            await late.Task;
        }
    }

    [Theory]
    [InlineData("tree /jobs")]
    [InlineData("diff /jobs /jobs")]
    [InlineData("du /jobs")]
    [InlineData("find /jobs")]
    public async Task A_long_walk_shows_its_progress(string line)
    {
        await CreateJobsAsync(250);

        var (_, errors) = await RunAsync(line, _zk.LoopbackConnectionString);

        Assert.Contains("1000 znodes read", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1000, 0)]
    [InlineData(3, 500_000)]
    public async Task A_move_that_is_too_large_says_how_a_copy_differs(int children, int bytes)
    {
        await _client.CreateAsync("/large", cancellationToken: Token);
        await Task.WhenAll(Enumerable.Range(0, children).Select(
            async number => await _client.CreateAsync($"/large/{number}", new byte[bytes], cancellationToken: Token)));

        var (_, errors) = await RunAsync("mv /large /moved", _zk.LoopbackConnectionString);

        Assert.Matches("too large to move.*use cp -r.*ACL of a closed parent", errors);
    }

    [Fact]
    public async Task The_claims_of_a_work_queue_are_not_listed_as_locks()
    {
        await _client.PutAsync("/outbox/entries", "", cancellationToken: Token);
        foreach (var path in (string[])["/outbox/taken", "/outbox/own", "/other/taken"])
            await ContendAsync(path);

        var (output, _) = await RunAsync("locks /", _zk.LoopbackConnectionString);

        var listed = output.Split('\n').Where(line => line.StartsWith('/')).Select(line => line.Split(':')[0]);
        Assert.Equal(["/other/taken", "/outbox/own"], listed);
    }

    [Theory]
    [InlineData(false, false, "+ /app/lost")]
    [InlineData(true, false, "~ /app,+ /app/lost")]
    [InlineData(false, true, "+ /app/lost,- /app/new")]
    public async Task The_plan_of_an_undo_lists_only_its_writes(bool overwrites, bool deletes, string lines)
    {
        await _client.PutAsync("/app/new", "", cancellationToken: Token);
        await ContendAsync("/app/held");
        ZnodePair[] pairs =
        [
            new("/app", new("/app", [1], AclEntry.Open), await Copying.FindAsync(_client, "/app", Token)),
            new("/app/held", null, await Copying.FindAsync(_client, "/app/held", Token)),
            new("/app/lost", new("/app/lost", [], AclEntry.Open), null),
            new("/app/new", null, await Copying.FindAsync(_client, "/app/new", Token)),
        ];
        var rules = new RestoreRules(RestoreKind.Undo, overwrites ? Overwrite.DataAndAcl : Overwrite.Nothing)
        {
            Deletes = deletes,
        };

        var plan = await RestorePlan.MakeAsync(_client, pairs.ToAsyncEnumerable(), rules, Token);

        Assert.Equal(lines.Split(','), plan.Differences.Select(line => line.Split(':')[0]));
    }

    [Theory]
    [InlineData("myid", "has no data yet. Back up or read the files of another member.")]
    [InlineData("notes", "is not the data directory of a server")]
    public async Task A_backup_tells_an_empty_member_from_a_wrong_directory(string file, string message)
    {
        var data = Directory.CreateTempSubdirectory("quoll-empty-");
        try
        {
            var target = Path.Combine(data.FullName, "backups");
            data.CreateSubdirectory("version-2");
            await File.WriteAllTextAsync(Path.Combine(data.FullName, file), "1", Token);

            var (_, errors) = await RunAsync($"backup {target} --data {data.FullName}", _zk.LoopbackConnectionString);

            Assert.Contains(message, errors, StringComparison.Ordinal);
        }
        finally
        {
            data.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task An_undelete_that_finds_no_delete_advises_another_member_before_a_backup()
    {
        var data = Directory.CreateTempSubdirectory("quoll-refilled-");
        try
        {
            var server = new ModelServer(data.FullName, new SteppedClock());
            server.CatchUp(missed: 3);
            server.Write(1);

            var (_, errors) = await RunAsync($"undelete /app --data {data.FullName}", _zk.LoopbackConnectionString);

            Assert.Matches("no delete of /app.*another member's files.*with a backup", errors);
        }
        finally
        {
            data.Delete(recursive: true);
        }
    }

    private async Task ContendAsync(string path)
    {
        var options = new CreateOptions { Mode = CreateMode.EphemeralSequential, CreatesParents = true };
        await _client.CreateAsync($"{path}/_c_a-latch-", default, options, Token);
    }

    private Task CreateJobsAsync(int count) => Task.WhenAll(Enumerable.Range(0, count).Select(async job =>
    {
        await _client.PutAsync($"/jobs/{job}/record", "{}", cancellationToken: Token);
        await ContendAsync($"/jobs/{job}/leader");
    }));

    [Fact]
    public async Task An_import_that_loses_the_replies_to_its_ACLs_does_not_say_that_nothing_was_written()
    {
        var file = Path.GetTempFileName();
        await _client.PutAsync("/doubt/a", "", cancellationToken: Token);
        await File.WriteAllLinesAsync(file, [.. ((string[])["", "/a"])
            .Select(path => $$"""{"path":"{{path}}","data":"","acl":"world:anyone:rwa"}""")], Token);
        await using var relay = new RelaySet
        {
            OpenStream = socket => new FrameStream(socket, request => request == OpCode.SetAcl, (_, frame) => frame),
        };

        var (_, errors) = await RunAsync(
            $"import /doubt --overwrite --acls replace -f {file}", relay.To(_zk.LoopbackConnectionString));

        File.Delete(file);
        Assert.Matches("The outcome of . unacknowledged writes? is unknown, starting at /doubt", errors);
    }

    private static async Task<(string Output, string Errors)> RunAsync(string line, string address)
    {
        await using StringWriter output = new(), errors = new();
        var (settings, root) = (new ShellSettings(), new RootCommand());
        var console = new ShellConsole(output, errors, TextReader.Null, isTerminal: false)
        {
            ProgressDisplay = ProgressDisplay.BesideResults,
        };
        await using var shell = new ShellContext(settings, console);
        Command[] all = [.. CommandList.All(shell), BackupCommand.Create(shell), UndeleteCommand.Create(shell)];
        foreach (var command in all)
        {
            settings.AddTo(command);
            root.Subcommands.Add(command);
        }

        await CommandRunner.RunAsync(root, [.. line.Split(' '), "--server", address, "--timeout", "1m"], Token);
        return (output.ToString(), errors.ToString());
    }

    /// <summary>Holds back the first reply with data until so many requests wait for the same round trip.</summary>
    private sealed class Wire(int together) : IDisposable
    {
        private readonly ManualResetEventSlim _gathered = new();
        private readonly Lock _gate = new();
        private int _open;
        private int _openReads;

        /// <summary>Null before the first reply with data.</summary>
        public bool? HasGathered { get; private set; }

        /// <summary>The most reads of data that were unanswered at once.</summary>
        public int MostReads { get; private set; }

        public bool Send(OpCode request)
        {
            Count(request, 1);
            return false;
        }

        public byte[] Reply(OpCode? request, byte[] frame)
        {
            if (request == OpCode.GetData)
                HasGathered ??= _gathered.Wait(TimeSpan.FromMinutes(1), Token);
            Count(request, -1);
            return frame;
        }

        public void Dispose() => _gathered.Dispose();

        private void Count(OpCode? request, int change)
        {
            lock (_gate)
            {
                _open += request is OpCode.GetData or OpCode.GetChildren2 ? change : 0;
                _openReads += request == OpCode.GetData ? change : 0;
                MostReads = Math.Max(MostReads, _openReads);
                if (_openReads > 0 && _open >= together)
                    _gathered.Set();
            }
        }
    }
}
