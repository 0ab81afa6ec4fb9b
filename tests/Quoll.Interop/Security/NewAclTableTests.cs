using System.Text.Json;
using Quoll.Cli;
using Quoll.Client;
using Quoll.Interop.Admin;
using Quoll.Interop.Backups;
using Quoll.Interop.Docs;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Tools.Subtrees;
using static Quoll.Interop.Config.Observations;

namespace Quoll.Interop.Security;

/// <summary>
/// Each way to create a znode, below each kind of parent, on each kind of server. A result has a letter for the new
/// znode and one for its child: anybody can (C)hange or (R)ead it, the (P)arent's users or only the (S)ource's user can
/// read it, or it was refused (-).
/// </summary>
public sealed class NewAclTableTests
{
    public enum Setup { Apache, WithoutKey, WithKey, KeyOnlyOnFollower, KeyOnlyOnLeader }

    private enum Parent { Open, Closed, Readable, Root, Hidden }

    /// <summary>The ACLs of the source's root and child.</summary>
    private enum Source { None, Open, AlmostOpen, SpelledOut, Closed, ClosedRoot }

    private static readonly Source[] Trees = [Source.Open, Source.AlmostOpen, Source.Closed, Source.ClosedRoot];
    private static readonly string[] Exact = ["mv", "restore", "undelete", "api/undelete"];

    private static readonly Dictionary<string, Source[]> Ways = new()
    {
        ["put"] = [Source.None],
        ["create"] = [Source.None],
        ["multi"] = [Source.None],
        ["lock"] = [Source.None],
        ["queue"] = [Source.None],
        ["api/znodes"] = [Source.None],
        ["cp"] = Trees,
        ["import"] = [.. Trees, Source.SpelledOut],
        ["api/import"] = [.. Trees, Source.SpelledOut],
        ["restore --into"] = [Source.Open, Source.ClosedRoot],
        ["mv"] = [Source.Open, Source.Closed, Source.ClosedRoot],
        ["restore"] = [Source.ClosedRoot],
        ["undelete"] = [Source.Open, Source.Closed],
        ["api/undelete"] = [Source.Open],
    };

    [Fact]
    public async Task Each_command_and_request_has_a_row_or_a_reason()
    {
        const string CreateNothing = "addWatch addauth balance changes config delete deleteall delquota diff du export "
            + "find get getAcl getAllChildrenNumber getEphemerals leader listquota locks ls moveacl partitions "
            + "reconfig reload replace services sessions set setAcl stat status sync top tree whoami "
            + "api/sign-in api/writing";
        const string LikePut = "bench cron edit elect setquota api/queues", LikeUndelete = "api/restore";
        var console = new ShellConsole(TextWriter.Null, TextWriter.Null, TextReader.Null, isTerminal: false);
        await using var shell = new ShellContext(new ShellSettings(), console);
        var api = JsonElement.Parse(await File.ReadAllTextAsync($"{NewUser.Root}/docs/reference/openapi.json"));
        var requests = api.GetProperty("paths").EnumerateObject()
            .Where(path => path.Value.TryGetProperty("post", out _))
            .Select(path => $"api/{path.Name.Split('/')[3]}");

        Assert.Empty(CommandList.All(shell).Select(command => command.Name).Concat(requests)
            .Except(Ways.Keys).Except($"{CreateNothing} {LikePut} {LikeUndelete}".Split(' ')));
    }

    [Theory]
    [InlineData(Setup.Apache), InlineData(Setup.WithoutKey), InlineData(Setup.WithKey)]
    public async Task Each_new_znode_follows_the_rule(Setup setup)
    {
        var port = LoopbackPorts.Free();
        await using var server = setup == Setup.Apache
            ? await ServerProcess.StartAsync(ServerKind.Apache)
            : await StartAsync(AdminSettings(port));
        await CheckAsync(setup, server, port, setup == Setup.WithKey ? server : null);
    }

    [Theory]
    [InlineData(Setup.KeyOnlyOnFollower), InlineData(Setup.KeyOnlyOnLeader)]
    public async Task Through_a_follower_only_the_key_of_the_leader_counts(Setup setup)
    {
        var port = LoopbackPorts.Free();
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Of(2) with { Leader = 2, OwnSettings = number => number == 1 ? AdminSettings(port) : [] });
        var withKey = ensemble.Servers[setup == Setup.KeyOnlyOnFollower ? 0 : 1];
        await CheckAsync(setup, ensemble.Servers[0], port, withKey);
    }

    private static string[] AdminSettings(int port) =>
        ["admin.enableServer=true", $"admin.serverPort={port}", "admin.console=write"];

    private static string Expected(Setup setup, Cell cell)
    {
        var inherits = setup is Setup.WithKey or Setup.KeyOnlyOnLeader;
        var passedOn = cell.Parent switch
        {
            Parent.Open => inherits ? "--" : "CC",
            Parent.Readable => "RR",
            Parent.Hidden when !inherits => "--",
            _ => "PP",
        };
        return cell.Source switch
        {
            Source.Closed => "SS",
            Source.ClosedRoot => inherits ? "SS" : "SC",
            _ when !inherits && (cell.Source == Source.SpelledOut || Exact.Contains(cell.Way)) => "CC",
            _ => passedOn,
        };
    }

    private static async Task CheckAsync(Setup setup, ServerProcess server, int port, ServerProcess? withKey)
    {
        var cells = Ways.Where(way => setup != Setup.Apache || !way.Key.StartsWith("api/", StringComparison.Ordinal))
            .SelectMany(way => way.Value.SelectMany(source =>
                Enum.GetValues<Parent>().Select(parent => new Cell(parent, way.Key, source)))).ToList();
        await using ZooKeeperClient ann = await LogInAsync(server, "ann"), bob = await LogInAsync(server, "bob"),
            dave = await LogInAsync(server, "dave"), anybody = await ZooKeeperClient.ConnectAsync(server.Address);
        var moment = await PrepareAsync(cells, ann, bob);
        if (withKey is not null)
            await ReloadAsync(withKey, "inheritAcls=/");

        List<string> wrong = [];
        foreach (var cell in cells)
        {
            var creator = cell.User == "ann" ? ann : bob;
            var (said, child) = await CreateAsync(cell, server, port, creator, moment);
            await anybody.SyncAsync();
            var found = $"{await LetterAsync(cell.Path, creator)}{await LetterAsync(child, creator)}";
            var isSilentlyPublic = cell.Source != Source.None && found.AsSpan().ContainsAny('C', 'R')
                && !said.Contains("Warning: anyone can use", StringComparison.Ordinal);
            if (found != Expected(setup, cell) || isSilentlyPublic)
                wrong.Add($"{cell.Path}: {found}, not {Expected(setup, cell)}. {said}");
        }

        Assert.True(wrong is [], string.Join('\n', wrong));

        async Task<char> LetterAsync(string path, ZooKeeperClient creator) =>
            await ErrorOfAsync(anybody.SetAsync(path, "", int.MaxValue)) switch
            {
                ErrorCode.NoNode => '-',
                ErrorCode.BadVersion => 'C',
                _ when await ErrorOfAsync(anybody.GetAsync(path)) == ErrorCode.Ok => 'R',
                _ when await ErrorOfAsync(creator.GetAsync(path)) != ErrorCode.Ok => '!',
                _ => await ErrorOfAsync(dave.GetAsync(path)) == ErrorCode.Ok ? 'P' : 'S',
            };
    }

    // Returns the zxid at which the deleted znodes still existed.
    private static async Task<long> PrepareAsync(List<Cell> cells, ZooKeeperClient ann, ZooKeeperClient bob)
    {
        AclEntry[] team = [Entry("ann"), Entry("dave")], readable = [.. team, .. AclEntry.ReadOnly];
        await ann.CommitAsync(new Transaction().Create("/from").Create("/Open")
            .Create("/Closed", default, With(team)).Create("/Readable", default, With(readable))
            .Create("/Hidden", default, With([.. team, Entry("bob", Permissions.All & ~Permissions.Admin)])));
        var stored = cells.FindAll(cell => cell is { Source: not Source.None, Way: not ("import" or "api/import") });
        foreach (var cell in stored)
        {
            await UserOf(cell).CommitAsync(new Transaction()
                .Create(cell.Origin, "x"u8.ToArray(), With(cell.RootAcl))
                .Create($"{cell.Origin}/k", "x"u8.ToArray(), With(cell.ChildAcl)));
        }

        await ann.SetAclAsync("/", readable);
        var moment = (await ann.SetAsync("/from", "")).Mzxid;
        foreach (var cell in stored.Where(cell => cell.Origin == cell.Path))
            await UserOf(cell).CommitAsync(new Transaction().Delete($"{cell.Path}/k").Delete(cell.Path));
        return moment;

        ZooKeeperClient UserOf(Cell cell) => cell.User == "ann" ? ann : bob;
    }

    // Returns the messages, and the path of the child.
    private static async Task<(string Said, string Child)> CreateAsync(
        Cell cell, ServerProcess server, int port, ZooKeeperClient creator, long moment)
    {
        var (path, child) = (cell.Path, $"{cell.Path}/k");
        var restore = $"restore {server.ConfigFile} --at 0x{moment:x} --subtree {cell.Origin}";
        using var api = new ApiPort(port) { User = $"digest {cell.User}:pw" };
        return cell.Way switch
        {
            "put" => (await RunAsync($"put {child} x"), child),
            "create" => (await RunAsync($"create {path} x") + await RunAsync($"create {child} x"), child),
            "multi" => (await RunAsync($"multi create\t{path}\tx create\t{child}\tx"), child),
            "lock" => ("", await LockAsync()),
            "queue" => (await RunAsync($"queue {path} --add x"), $"{path}/entries/entry-100-0000000000"),
            "api/znodes" => (await PostAsync($"znodes{path}") + await PostAsync($"znodes{child}"), child),
            "cp" => (await RunAsync($"cp -r {cell.Origin} {path}"), child),
            "mv" => (await RunAsync($"mv {cell.Origin} {path}"), child),
            "import" => (await RunAsync($"import {path}", cell.Export), child),
            "api/import" => (await ImportAsync(), child),
            "restore" => (await RunAsync(restore), child),
            "restore --into" => (await RunAsync($"{restore} --into {path}"), child),
            "undelete" => (await RunAsync($"undelete {path} --data {server.ConfigFile}"), child),
            _ => (await PostAsync($"undelete{path}"), child),
        };

        async Task<string> RunAsync(string line, string input = "")
        {
            var shell = new InProcessShell(server.Address) { Input = input };
            var (_, output, errors) = await shell.RunAsync($"{line} --auth digest:{cell.User}:pw");
            return output + errors;
        }

        async Task<string> PostAsync(string request) => (await SendAsync(request, "{}")).Text;

        async Task<(int Status, string Text)> SendAsync(string request, string body)
        {
            using var content = new StringContent(body, null, "application/json");
            return await api.TrySendAsync(HttpMethod.Post, request, content);
        }

        async Task<string> ImportAsync()
        {
            var plan = await SendAsync($"import{path}?existing=plan", cell.Export);
            Assert.Equal(plan.Status, (await SendAsync($"import{path}?existing=skip", cell.Export)).Status);
            Assert.InRange(plan.Status, 200, 499);
            return plan.Text;
        }

        // The lock is held until the session ends, so that its container stays.
        async Task<string> LockAsync()
        {
            try
            {
                return (await new DistributedLock(creator, path).AcquireAsync()).Path;
            }
            catch (ZooKeeperException e) when (e.Error is ErrorCode.NoAuth or ErrorCode.InvalidAcl)
            {
                return child;
            }
        }
    }

    private static async Task<ErrorCode> ErrorOfAsync<T>(ValueTask<T> request)
    {
        try
        {
            await request;
            return ErrorCode.Ok;
        }
        catch (ZooKeeperException e)
        {
            return e.Error;
        }
    }

    private static async Task<ZooKeeperClient> LogInAsync(ServerProcess server, string user)
    {
        var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.AddAuthAsync(Credential.Digest(user, "pw"));
        return client;
    }

    private static AclEntry Entry(string user, Permissions permissions = Permissions.All) =>
        new(permissions, "digest", TemporaryLogin.IdsOf(Credential.Digest(user, "pw")).First());

    private static CreateOptions With(IReadOnlyList<AclEntry> acl) => new() { Acl = acl };

    private sealed record Cell(Parent Parent, string Way, Source Source)
    {
        /// <summary>Bob may create below the hidden parent, but not read the hashes in its ACL.</summary>
        public string User => Parent == Parent.Hidden ? "bob" : "ann";

        public string Path => $"{(Parent == Parent.Root ? "" : $"/{Parent}")}/{Name}";

        public string Origin => Exact.Contains(Way) && Way != "mv" ? Path : $"/from/{Parent}-{Name}";

        public IReadOnlyList<AclEntry> RootAcl => Source switch
        {
            Source.Closed or Source.ClosedRoot => [Entry(User)],
            Source.AlmostOpen => [new(Permissions.All & ~Permissions.Admin, "world", "anyone")],
            _ => AclEntry.Open,
        };

        public IReadOnlyList<AclEntry> ChildAcl => Source == Source.Closed ? [Entry(User)] : AclEntry.Open;

        public string Export => Line("", RootAcl, Source == Source.SpelledOut) + Line("/k", ChildAcl, false);

        private string Name => $"{Way.Replace('/', '-').Replace(' ', '-')}-{Source}";

        private static string Line(string path, IReadOnlyList<AclEntry> acl, bool isSpelledOut)
        {
            var field = isSpelledOut || !acl.SequenceEqual(AclEntry.Open) ? $",\"acl\":\"{AclText.Join(acl)}\"" : "";
            return $"{{\"path\":\"{path}\",\"data\":\"x\"{field}}}\n";
        }
    }
}
