using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Backups;

/// <summary>
/// Copies a random tree without a login, once for each request of the command. At that request, either the reply is
/// lost, or the command never reaches a server again, as if it were killed. Meanwhile, another client adds items to the
/// source, and znodes to the target.
/// </summary>
[Trait("server", "Quoll")]
public sealed class SeededInterruptionTests
{
    private static readonly AclEntry Ann = new(Permissions.All, "ip", "192.0.2.1");
    private static readonly AclEntry Readers = new(Permissions.Read, "world", "anyone");
    private static readonly string AsSuper = $"--auth digest:super:{ServerProcess.SuperPassword}";
    private readonly Dictionary<string, IReadOnlyList<AclEntry>> _tree = [];
    private ServerProcess _server = null!;
    private ZooKeeperClient _super = null!;
    private string _export = "";
    private long _moment;

    private enum Fault
    {
        None,
        LostReply,
        Kill,
    }

    [Theory]
    [InlineData("restore", 1)]
    [InlineData("import", 2)]
    [InlineData("cp", 3)]
    public async Task An_interruption_admits_nobody_and_names_the_command_that_completes_the_work(string way, int seed)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, "maxClientCnxns=0", "forceSync=no");
        await using var super = await ZooKeeperClient.ConnectAsync(server.Address);
        await super.AddAuthAsync(Credential.Digest("super", ServerProcess.SuperPassword));
        (_server, _super) = (server, super);
        var random = new Random(seed);
        IReadOnlyList<AclEntry>[] acls = [[Ann, Readers], [Readers], AclEntry.Open];
        _tree[""] = acls[random.Next(2)];
        for (var count = 0; count < 4; count++)
            _tree[$"{_tree.Keys.ElementAt(random.Next(_tree.Count))}/n{count}"] = acls[random.Next(3)];
        _moment = await GrowAsync("/source");
        _export = (await new InProcessShell(server.Address).DoAsync("export /source")).Output;

        // A killed command waits for its timeouts, so the next run starts as soon as the fault has happened.
        var (runs, requests) = (new List<Task>(), await RunAsync(way, Fault.None, 0, new TaskCompletionSource()));
        foreach (var fault in (Fault[])[Fault.Kill, Fault.LostReply])
        {
            for (var request = 1; request <= requests; request++)
            {
                var happened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                runs.Add(RunAsync(way, fault, request, happened));
                await Task.WhenAny(runs[^1], happened.Task);
            }
        }

        await Task.WhenAll(runs);
    }

    private static bool AdmitsSomebody(AclEntry entry) =>
        !entry.Id.StartsWith("quoll-temporary-", StringComparison.Ordinal);

    // The data needs several transactions. Returns the last zxid.
    private async Task<long> GrowAsync(string root)
    {
        foreach (var (below, acl) in _tree)
            await _super.CreateAsync(root + below, new byte[20_000], new CreateOptions { Acl = acl });
        await _super.DeleteAsync(await AddItemAsync(root));
        return (await _super.GetAsync(await AddItemAsync(root))).Stat.Czxid;
    }

    private async Task<string> AddItemAsync(string queue) =>
        (await _super.CreateAsync($"{queue}/item-", default, CreateMode.PersistentSequential)).Path;

    // Returns the number of requests.
    private async Task<int> RunAsync(string way, Fault fault, int at, TaskCompletionSource happened)
    {
        var (target, count, others) = ($"/{fault}{at}", 0, Task.CompletedTask);
        var source = way == "cp" ? $"{target}-source" : "/source";
        if (way == "cp")
            await GrowAsync(source);
        var line = way switch
        {
            "cp" => $"cp -r {source} {target}",
            "import" => $"import {target}",
            _ => $"restore {_server.DataDirectory} --at {_moment} --subtree {source} --into {target}",
        };
        Action? kill = null;
        await using var relays = new RelaySet
        {
            OpenStream = socket => new FrameStream(socket, OnRequest, (_, frame) => frame),
        };
        kill = relays.Cut;
        var shell = new InProcessShell(relays.To(_server.Address)) { Input = _export };
        var (code, _, errors) = await shell.RunAsync(line);
        await others;

        Assert.True(code == 0 || fault != Fault.None, errors);
        await CheckAclsAsync(target, mayBeUnfinished: fault == Fault.Kill && code != 0, errors);

        // The suggested command names the relay, which may be cut.
        errors = errors.Replace($" --server {shell.Address}", "", StringComparison.Ordinal);
        if (code != 0)
            await CompleteAsync(line, target, errors);
        foreach (var below in _tree.Keys)
            Assert.Equal(20_000, (await _super.GetAsync(target + below)).Data.Length);
        await CheckAclsAsync(target, mayBeUnfinished: fault == Fault.Kill && code != 0, errors);
        var next = await AddItemAsync(target);
        var items = (await _super.GetChildrenAsync(target)).Names.Where(name => name[0] == 'i');
        Assert.Equal(next, $"{target}/{items.Max(StringComparer.Ordinal)}");
        return count;

        bool OnRequest(OpCode kind)
        {
            var isDue = Interlocked.Increment(ref count) == at;
            if (kind == OpCode.Multi)
                others = WriteMeanwhileAsync(others, source, $"{target}/n0/other{count}");
            if (isDue && fault == Fault.Kill)
                kill!();
            return isDue && happened.TrySetResult();
        }
    }

    private async Task WriteMeanwhileAsync(Task earlier, string source, string inTarget)
    {
        await earlier;
        await Task.WhenAll(AddItemAsync(source), AddItemAsync(source));
        var refusal = await Record.ExceptionAsync(async () => await _super.CreateAsync(inTarget));
        Assert.True(refusal is null or NoNodeException, refusal?.Message);
    }

    private async Task CheckAclsAsync(string target, bool mayBeUnfinished, string errors)
    {
        foreach (var (below, acl) in _tree)
        {
            if (await _super.ExistsAsync(target + below) is null)
                continue;
            var entries = (await _super.GetAclAsync(target + below)).Entries;
            Assert.Equal(acl, entries.Where(entry => !mayBeUnfinished || AdmitsSomebody(entry)));
            if (!entries.All(AdmitsSomebody))
                Assert.Matches($"temporary ACL entry.* {target}{below}[,.]", errors);
        }
    }

    private async Task CompleteAsync(string line, string target, string errors)
    {
        if (await _super.ExistsAsync(target) is not null)
        {
            Assert.Contains("To write the remaining znodes", errors, StringComparison.Ordinal);
            line = errors.Contains("repeat the import with --skip", StringComparison.Ordinal)
                ? $"{line} --skip"
                : errors.Split("quoll command: ")[1].Split("quoll ", 2)[1].Trim().TrimEnd(')');
        }

        var piped = _export;
        foreach (var command in line.Split(" | quoll "))
            (piped, _) = await new InProcessShell(_server.Address) { Input = piped }.DoAsync($"{command} {AsSuper}");
    }
}
