using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Quoll.Client;
using Quoll.Interop.Admin;
using Quoll.Interop.Backups;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;
using Quoll.Tools.Subtrees;
using Tree = System.Collections.Generic.SortedDictionary<string, Quoll.Interop.Security.AclScene.Node>;

namespace Quoll.Interop.Security;

/// <summary>
/// Writes random sources to random destinations (<see cref="AclScene"/>), by the shell and by the API. No new znode may
/// be more open than its parent unless the source names its ACL, the plan must tell which znodes an outsider can read,
/// and both ways must leave the same tree.
/// </summary>
[Trait("server", "Quoll")]
public sealed class SeededAclTests : IAsyncDisposable
{
    private readonly TestAuthority _authority = new();
    private readonly TempDirectory _files = new();
    private readonly int _adminPort = LoopbackPorts.Free();
    private readonly int _securePort = LoopbackPorts.Free();
    private ServerProcess _server = null!;
    private ZooKeeperClient _super = null!;
    private ZooKeeperClient _outsider = null!;
    private WebCaller _api = null!;
    private Login _login;
    private int _closed;
    private int _compared;

    public enum Login { None, Digest, Certificate }

    public static MatrixTheoryData<Login, bool> Setups => new(Enum.GetValues<Login>(), [false, true]);

    private AclEntry User => _login switch
    {
        Login.None => new(Permissions.All, "ip", "127.0.0.1"),
        Login.Digest => AclScene.Digest("ann"),
        _ => new(Permissions.All, "x509", "CN=ann"),
    };

    private string Address => _login == Login.Certificate ? $"127.0.0.1:{_securePort}" : _server.Address;

    [Theory, MemberData(nameof(Setups))]
    public Task No_default_publishes_a_znode(Login login, bool inherits) => SearchAsync(login, inherits, 1, 40);

    /// <summary>Each day has seeds of its own. A failure names its seed.</summary>
    [Theory, MemberData(nameof(Setups)), Trait("runs", "nightly")]
    public Task No_default_publishes_a_znode_with_new_seeds(Login login, bool inherits) =>
        SearchAsync(login, inherits, DateOnly.FromDateTime(DateTime.UtcNow).DayNumber * 600, 600);

    public async ValueTask DisposeAsync()
    {
        foreach (var each in new IAsyncDisposable?[] { _outsider, _super, _server }.OfType<IAsyncDisposable>())
            await each.DisposeAsync();
        _api?.Dispose();
        _authority.Dispose();
        _files.Dispose();
    }

    private static async ValueTask<Stream> ConnectFromOutsideAsync(string host, int port, CancellationToken stop)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Bind(new IPEndPoint(IPAddress.Parse("127.0.0.2"), 0));
        await socket.ConnectAsync(host, port, stop);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private static int CountIn(string plan, string pattern) =>
        Regex.Match(plan, pattern) is { Success: true } found
            ? int.Parse(found.Groups[1].Value, CultureInfo.InvariantCulture)
            : 0;

    private static string Describe(Tree tree) => string.Join('\n', tree);

    private async Task StartAsync(bool inherits)
    {
        var (own, ann) = (_authority.Issue("CN=server", ["127.0.0.1"]), _authority.Issue("CN=ann", []));
        string[] https = [$"ssl.quorum.keyStore.location={own}", $"ssl.quorum.trustStore.location={_authority.Trust}",
            "admin.needClientAuth=true"];
        _server = await ServerProcess.StartAsync(ServerKind.Quoll,
        [
            "forceSync=no", "maxClientCnxns=0", "admin.enableServer=true", $"admin.serverPort={_adminPort}",
            "admin.console=write", $"secureClientPort={_securePort}", $"ssl.keyStore.location={own}",
            $"ssl.trustStore.location={_authority.Trust}", inherits ? "inheritAcls=/to" : "inheritAcls=",
            .. _login == Login.Certificate ? https : [],
        ]);
        await File.WriteAllTextAsync(_files.File("client.cfg"),
            $"zookeeper.client.secure=true\nzookeeper.ssl.keyStore.location={ann}\n"
            + $"zookeeper.ssl.trustStore.location={_authority.Trust}\nzookeeper.ssl.trustStore.type=PEM\n");
        _api = _login == Login.Certificate ? new(_adminPort, _authority.Trust, ann, "127.0.0.1") : new(_adminPort);
        var options =
            new ZooKeeperClientOptions { ConnectionString = _server.Address, SessionTimeout = Timeouts.Session };
        _outsider = await ZooKeeperClient.ConnectAsync(options with { Connect = ConnectFromOutsideAsync });
        _super = await ZooKeeperClient.ConnectAsync(
            options with { Credentials = [Credential.Digest("super", ServerProcess.SuperPassword)] });
        await _super.CreateAsync("/from");
        await _super.CreateAsync("/to", "", new CreateOptions { Acl = [User] });
    }

    private async Task SearchAsync(Login login, bool inherits, int firstSeed, int count)
    {
        _login = login;
        await StartAsync(inherits);
        List<string> faults = [];
        foreach (var seed in Enumerable.Range(firstSeed, count))
        {
            var scene = new AclScene(seed, User);
            if (await PlayAsync(scene, seed) is [_, ..] found)
                faults.Add($"seed {seed}: {string.Join('\n', found)}\n{scene}");
        }

        Assert.True(faults is [], $"{faults.Count} scenes have failed.\n{string.Join("\n\n", faults.Take(8))}");

        // Refusals alone would pass the checks.
        Assert.InRange(_closed, count / 2, int.MaxValue);
        Assert.InRange(_compared, login == Login.None ? 0 : count / 10, int.MaxValue);
    }

    private async Task<List<string>> PlayAsync(AclScene scene, int seed)
    {
        var (byShell, byApi) = (new Place($"/to/{seed}-shell", scene), new Place($"/to/{seed}-api", scene));
        var moment = await GrowAsync($"/from/{seed}", scene.Source);
        await PrepareAsync(byShell);
        await RunShellAsync(byShell, $"/from/{seed}", moment);
        if (_login == Login.None || scene.Way is not (AclWay.Import or AclWay.Undo))
            return byShell.Faults;

        await PrepareAsync(byApi);
        await RunApiAsync(byApi);

        // The API compares the data, and so needs to read it. Nor does it lock a named user out unless it is told to.
        var isStricter = Regex.IsMatch(byApi.Said, "permission to read|would revoke permissions");
        var areComparable = scene.Interruption != AclInterruption.LostReply && (byShell.IsDone || byApi.IsDone);
        var (left, right) = (Describe(await ReadAsync(byShell.Parent)), Describe(await ReadAsync(byApi.Parent)));
        if (areComparable && !isStricter && left != right)
            byApi.Faults.Add($"The shell left\n{left}\n{byShell.Said}\nThe API left\n{right}\n{byApi.Said}");
        _compared += areComparable && !isStricter ? 1 : 0;
        return [.. byShell.Faults, .. byApi.Faults];
    }

    private async Task PrepareAsync(Place place)
    {
        await GrowAsync(place.Parent, new() { [""] = new("", place.Scene.ParentAcl) });
        await GrowAsync(place.Root, place.Scene.Way == AclWay.Undo ? place.Scene.Source : place.Scene.Present);
        if (place.Scene.Way == AclWay.Undo)
        {
            await _super.CommitAsync(
                place.Scene.Source.Keys.Reverse()
                    .Aggregate(new Transaction(), (all, path) => all.Delete(place.Root + path)));
        }
    }

    private async Task RunShellAsync(Place place, string source, long moment)
    {
        var (scene, root) = (place.Scene, place.Root);
        var option = ((string[])["--skip", "--overwrite", "--overwrite --acls keep", "--overwrite --acls replace"])
            [(int)scene.Option];
        var command = scene.Way switch
        {
            AclWay.Put => $"put {root}/a/b secret",
            AclWay.Import => $"import {root} {option}",
            AclWay.Copy => $"cp -r {source} {root}",
            AclWay.Restore => $"restore {_server.ConfigFile} --at 0x{moment:x} --subtree {source} --into {root}"
                + (scene.Option == AclOption.Skip ? "" : " --overwrite"),
            _ => $"undelete {root} --data {_server.ConfigFile}",
        };
        if (scene is { Way: AclWay.Import, Interruption: AclInterruption.AfterFirstPart })
            await CheckAsync(place, () => RunAsync(Address, command, scene.Export(scene.FirstPart)));

        // The relay cannot see the requests of a TLS connection.
        if (scene.Interruption == AclInterruption.LostReply && _login != Login.Certificate)
        {
            await using var relay = new RequestHooks();
            relay.LoseReplyTo(OpCode.Multi);
            await CheckAsync(place, () => RunAsync(relay.To(Address), command, scene.Export(int.MaxValue)));
            command = scene.Way == AclWay.Copy ? $"import {root} --skip" : command;
        }

        await CheckAsync(place, () => RunAsync(Address, command, scene.Export(int.MaxValue)));
    }

    private async Task<(bool IsDone, string Said)> RunAsync(string address, string command, string input)
    {
        var login = _login switch
        {
            Login.None => "",
            Login.Digest => "--auth digest:ann:pw",
            _ => $"--client-configuration {_files.File("client.cfg")}",
        };
        var (code, output, errors) = await new InProcessShell(address) { Input = input }.RunAsync($"{command} {login}");
        return (code == 0, output + errors);
    }

    private async Task RunApiAsync(Place place)
    {
        var scene = place.Scene;
        var option = ((string[])["skip", "replace", "replace&acls=keep", "replace&acls=replace"])[(int)scene.Option];
        if (scene is { Way: AclWay.Import, Interruption: not AclInterruption.None })
            await CheckAsync(place, () => ImportAsync(scene.Export(scene.FirstPart)));
        await CheckAsync(place, () => scene.Way == AclWay.Undo
            ? PostAsync($"undelete{place.Root}", "{}")
            : ImportAsync(scene.Export(int.MaxValue)));

        // As the console does.
        async Task<(bool, string)> ImportAsync(string file)
        {
            var request = $"import{place.Root}?existing=";
            var (isPlanned, plan) = await PostAsync($"{request}plan-{option}", file);
            return isPlanned
                ? await PostAsync($"{request}{option}&planned={JsonNode.Parse(plan)!["planned"]}", file)
                : (false, plan);
        }
    }

    private async Task<(bool IsDone, string Said)> PostAsync(string request, string body)
    {
        var user = _login == Login.Digest ? "digest ann:pw" : null;
        var (status, text) = await _api.AskAsync($"/api/v1/{request}", user, "POST", body);
        Assert.True(status is 200 or 400 or 403 or 409, $"{request}: {status} {text}");
        return (status == 200, text);
    }

    private async Task CheckAsync(Place place, Func<Task<(bool IsDone, string Said)>> run)
    {
        var before = await ReadAsync(place.Parent);
        (place.IsDone, var said) = await run();
        place.Said += said;
        var (after, readable, closed) = (await ReadAsync(place.Parent), 0, 0);
        foreach (var (path, znode) in after.Where(each => !before.ContainsKey(each.Key)))
        {
            var (full, above) = (place.Parent + path, after[AclScene.Above(path)].Acl);
            var (own, allowed) = (await RightsOfOutsiderAsync(full), await RightsOfOutsiderAsync(AclScene.Above(full)));
            var isCopy = full.StartsWith(place.Root, StringComparison.Ordinal);
            var hasNewUser = znode.Acl.Any(
                entry => !above.Any(other => (other.Scheme, other.Id) == (entry.Scheme, entry.Id)));
            var isMoreOpen = (own & ~allowed) != 0 || (allowed == 0 && hasNewUser);
            var isNamed = isCopy && place.Scene.NamesAclOf(full[place.Root.Length..]);

            // An import that was told to open a parent does so last, and may have failed before.
            var awaitsParent = place is { IsDone: false, Scene: { Way: AclWay.Import, Option: AclOption.ReplaceAcls } };
            if (isMoreOpen && !isNamed && !awaitsParent)
                place.Faults.Add($"{full} has {AclSets.Describe(znode.Acl)} below {AclSets.Describe(above)}. {said}");
            closed += own == 0 ? 1 : 0;
            readable += own != 0 && isCopy ? 1 : 0;
        }

        _closed += closed;
        if (!place.IsDone || place.Scene.Way == AclWay.Put)
            return;
        if (closed < CountIn(said, @"(\d+) new znodes? gets? the ACL of a closed parent"))
            place.Faults.Add($"Only {closed} new znodes are closed. {said}");
        if (_login != Login.None && readable > CountIn(said, @"Warning: anyone can use (\d+) new"))
            place.Faults.Add($"An outsider can use {readable} new znodes. {said}");
    }

    private async Task<Permissions> RightsOfOutsiderAsync(string path)
    {
        Task read = _outsider.GetAsync(path).AsTask(), write = _outsider.SetAsync(path, "", int.MaxValue).AsTask();
        await Task.WhenAll(read, write).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return (read.Exception?.InnerException is NoAuthException ? 0 : Permissions.Read)
            | (write.Exception?.InnerException is NoAuthException ? 0 : Permissions.Write);
    }

    // A create would inherit, so each znode gets its ACL afterwards. Returns the last zxid.
    private async Task<long> GrowAsync(string root, Tree tree)
    {
        foreach (var (path, znode) in tree)
        {
            await _super.CreateAsync(root + path, znode.Data, new CreateOptions { Acl = [User] });
            await _super.SetAclAsync(root + path, znode.Acl);
        }

        return (await _super.SetAsync("/from", "")).Mzxid;
    }

    private async Task<Tree> ReadAsync(string root)
    {
        Tree tree = new(ZnodeCopy.WalkOrder);
        for (Stack<string> unread = new([""]); unread.TryPop(out var path);)
        {
            var data = Encoding.UTF8.GetString((await _super.GetAsync(root + path)).Data ?? []);
            tree[path] = new(data, (await _super.GetAclAsync(root + path)).Entries);
            foreach (var name in (await _super.GetChildrenAsync(root + path)).Names)
                unread.Push($"{path}/{name}");
        }

        return tree;
    }

    /// <summary>The destination of one way, and what happened there.</summary>
    private sealed record Place(string Parent, AclScene Scene)
    {
        public string Root => $"{Parent}{Scene.Gap}/root";

        public List<string> Faults { get; } = [];

        /// <summary>True if the last run has succeeded.</summary>
        public bool IsDone { get; set; }

        public string Said { get; set; } = "";
    }
}
