using System.Buffers.Binary;
using System.Text.RegularExpressions;
using Quoll.Client;
using Quoll.Interop.Admin;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Packages;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Security;

/// <summary>
/// Tries each action of an operator as an ordinary client and as the superuser, and compares who succeeds with the
/// table in the manual. The client first gives itself all that <c>setAcl</c> allows.
/// </summary>
[Trait("server", "Quoll")]
public sealed class OperatorRightsTests
{
    private const string Closed = "secret, and `/` closed";

    private static readonly (string Name, Func<Site, User, Task<bool>> Try)[] Actions =
    [
        ("take over another client's session", TakeOverAsync),
        ("`quoll sessions --end`", (site, user) =>
            EndAsync(site, id => RunAsync(site, user, "only the superuser", "sessions", "--end", id, "--yes"))),
        ("`quoll leader`", async (site, user) =>
            await RunAsync(site, user, "superuser", "leader", $"{(await site.LeaderAsync() % 3) + 1}", "--yes")),
        ("`quoll balance`", BalanceAsync),
        ("`quoll reconfig`, if enabled", (site, user) =>
            RunAsync(site, user, "superuser|permission|reconfigEnabled", "reconfig", "-remove", "9", "--yes")),
        ("admin command `snapshot`", (_, user) => AskAsync(user, "GET", "/commands/snapshot", 200)),

        // A member of an ensemble refuses the upload only after it has admitted the caller.
        ("admin command `restore`", (_, user) => AskAsync(user, "POST", "/commands/restore", 409)),
        ("admin command `shed`", (_, user) => AskAsync(user, "POST", "/commands/shed", 200, """{"percentage":0}""")),
        ("end a session in the console, if it is writable", (site, user) =>
            EndAsync(site, id => AskAsync(user, "DELETE", $"/api/v1/sessions/{id}", 200))),
    ];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("default settings"), InlineData("session secret"), InlineData(Closed), InlineData("`skipACL`")]
    public async Task The_manual_says_who_may_act(string column)
    {
        using var files = new TempDirectory();
        await File.WriteAllTextAsync(files.File("secret"), new string('s', 44), Stop);
        var port = LoopbackPorts.Free();
        string[] own = column.Contains("secret", StringComparison.Ordinal)
            ? [$"sessionSecretFile={files.File("secret")}"]
            : [$"skipACL={(column == "`skipACL`" ? "yes" : "no")}"];
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3, [.. own, "reconfigEnabled=true"]) with
        {
            NamesClientPorts = true,
            OwnSettings = number =>
                number == 1 ? ["admin.enableServer=true", $"admin.serverPort={port}", "admin.console=write"] : [],
        });
        using var web = new WebCaller(port);
        var site = new Site(ensemble.Addresses, new() { ConnectionString = ensemble[1].Address })
        {
            LeaderAsync = async () => ensemble.NumberOf(await ensemble.LeaderAsync()),
        };
        if (column == Closed)
            await site.Shell.DoAsync("setAcl", "/", "world:anyone:cdrw");

        await AssertColumnAsync(column, site, As("web:ours"), As($"super:{ServerProcess.SuperPassword}"));

        User As(string login) => new(["--auth", $"digest:{login}"], web, $"digest {login}");
    }

    [Fact]
    public async Task The_manual_says_who_may_act_on_the_files_of_init()
    {
        await using var ensemble = new InitEnsemble();
        await ensemble.StartAsync("app");
        var (app, admin) = (As("app"), As("admin"));
        using WebCaller asApp = app.Web, asAdmin = admin.Web;
        var site = new Site(ensemble.Addresses, ensemble.OptionsOf("app") with
        {
            ConnectionString = ensemble.Servers[0].Address,
        })
        {
            LeaderAsync = async () => Array.IndexOf(ensemble.Servers, await ensemble.LeaderAsync()) + 1,
        };

        await AssertColumnAsync("files of `quoll init`", site, app, admin);

        User As(string name)
        {
            var (folder, host) = (ensemble.FolderOf(name), $"{ensemble.Servers[0].Place.Address}");
            var web = new WebCaller(ensemble.ConsolePort, $"{folder}/ca.pem", $"{folder}/client.pem", host);
            return new(["--client-configuration", $"{folder}/client.cfg"], web, "x509");
        }
    }

    [Fact]
    public async Task The_manual_says_whom_a_server_with_mutual_TLS_tells_its_sessions()
    {
        await using var site = new TlsSite();
        var shared = site.Authority.Issue("CN=quoll", TlsSite.Hosts);
        await site.StartAsync(_ => [$"ssl.keyStore.location={shared}"]);
        var asked = new ViewCaller(site, asked: 2);
        var claim = $"clients?{ViewCaller.Superuser}";
        (string Name, Func<Task<string>> Ask)[] callers =
        [
            ("a member that proves the session secret", () => asked.AskAsync(ViewCaller.Sign(claim, 2), shared)),
            ("an application on a member's machine", () => asked.AskAsync(claim, site.KeyOf("app"), TlsSite.Hosts[0])),
            ("an application that is named like a member", () => asked.AskAsync(
                claim, site.Authority.Issue($"CN={TlsSite.Hosts[0]}", TlsSite.Hosts), TlsSite.Hosts[0])),
            ("an application that shares the servers' certificate", () =>
                asked.AskAsync(claim, shared, TlsSite.Hosts[0])),
        ];

        var page = await File.ReadAllTextAsync($"{PackagingScript.Source}/docs/operate/security.md", Stop);
        foreach (var (name, ask) in callers)
        {
            var answer = await ask();
            Assert.Matches("^({\"total\"|its admin port is HTTPS-only)", answer);
            Assert.Contains($"| {name} | {(answer is ['{', ..] ? "yes" : "no")} |", page, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("127.0.0.1", "world:anyone:cdrwa", false), InlineData("0.0.0.0", "world:anyone:cdrwa", true)]
    [InlineData("0.0.0.0", "ip:0.0.0.0/0:ra", true), InlineData("0.0.0.0", "world:anyone:cdrw", false)]
    public async Task Doctor_warns_of_an_open_root_behind_a_public_admin_port(string address, string acl, bool warns)
    {
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, "admin.enableServer=true", $"admin.serverAddress={address}", "admin.serverPort=0");
        var shell = new QuollShell(server.Address);
        await shell.DoAsync("setAcl", "/", acl);

        var printed = string.Join(' ', await shell.DoAsync("doctor"));

        Assert.Equal(warns, printed.Contains("Anybody may change the ACL of /", StringComparison.Ordinal));
    }

    private static async Task AssertColumnAsync(string column, Site site, User client, User superuser)
    {
        foreach (var path in (string[])["/", "/zookeeper", "/zookeeper/config"])
            await RunAsync(site, client, "permission", "setAcl", path, "world:anyone:cdrwa,auth::cdrwa");
        var found = new List<string>();
        foreach (var (name, attempt) in Actions)
        {
            var who = await attempt(site, client) ? "any client" : await attempt(site, superuser) ? "superuser" : null;
            found.Add($"{name}: {who ?? "nobody"}");
            await site.LeaderAsync();
        }

        var page = await File.ReadAllTextAsync($"{PackagingScript.Source}/docs/operate/security.md", Stop);
        var rows = Regex.Match(page, @"(?m)^\| action \|.*\n(\|.*\n)+").Value.TrimEnd().Split('\n')
            .Select(row => row.Split('|', StringSplitOptions.TrimEntries)).ToList();
        var place = Array.IndexOf(rows[0], column);
        Assert.Equal(string.Join('\n', rows.Skip(2).Select(row => $"{row[1]}: {row[place]}")), string.Join('\n', found));
    }

    private static async Task<bool> RunAsync(Site site, User user, string refusal, params string[] command)
    {
        var (code, printed) = await site.Shell.RunAsync([.. command, .. user.Options]);
        if (code != 0)
            Assert.Matches(refusal, string.Join('\n', printed));
        return code == 0;
    }

    private static async Task<bool> AskAsync(User user, string method, string path, int admitted, string? json = null)
    {
        var (status, text) = await user.Web.AskAsync(path, user.Authorization, method, json);
        Assert.True(status == admitted || status is 401 or 403, $"{path}: {status} {text}");
        return status == admitted;
    }

    // These clients know one server, so the command closes their connections in vain, and says so.
    private static async Task<bool> BalanceAsync(Site site, User user)
    {
        var clients = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(_ => ZooKeeperClient.ConnectAsync(site.OfClient, Stop).AsTask()));
        var (_, printed) = await site.Shell.RunAsync(["balance", "--rate", "20", .. user.Options]);
        foreach (var client in clients)
            await client.DisposeAsync();
        var text = string.Join('\n', printed);
        Assert.Matches("(?m)^Closed [1-9]|superuser", text);
        return !text.Contains("superuser", StringComparison.Ordinal);
    }

    private static async Task<bool> EndAsync(Site site, Func<string, Task<bool>> end)
    {
        await using var holder = await ZooKeeperClient.ConnectAsync(site.OfClient, Stop);
        var session = await holder.GetSessionAsync(Stop);
        var hasEnded = await end($"0x{session.Id:x}");
        await (hasEnded
            ? Deadline.UntilAsync(TimeSpan.FromMinutes(1), "the end", () => Task.FromResult(holder.Session != session))
            : holder.InSession(session).SyncAsync("/", Stop).AsTask());
        return hasEnded;
    }

    // Without a secret, a session's password follows from its id, by Java's Random. A login makes no difference here.
    private static async Task<bool> TakeOverAsync(Site site, User user)
    {
        await using var holder = await ZooKeeperClient.ConnectAsync(site.OfClient, Stop);
        var (id, password) = ((await holder.GetSessionAsync(Stop)).Id, new byte[16]);
        var state = id ^ 0xB3415C00L ^ 0x5DEECE66DL;
        for (var place = 0; place < password.Length; place += 4)
        {
            state = unchecked((state * 0x5DEECE66DL) + 0xB) & ((1L << 48) - 1);
            BinaryPrimitives.WriteInt32LittleEndian(password.AsSpan(place), unchecked((int)(state >> 16)));
        }

        await using var other = new ZooKeeperClient(site.OfClient with { ResumeSession = (id, password) });
        try
        {
            return (await other.GetSessionAsync(Stop)).Id == id;
        }
        catch (SessionExpiredException)
        {
            return false;
        }
    }

    private sealed record Site(string Addresses, ZooKeeperClientOptions OfClient)
    {
        public QuollShell Shell { get; } = new(Addresses);

        /// <summary>Waits until all servers serve, and returns the leader's id.</summary>
        public required Func<Task<int>> LeaderAsync { get; init; }
    }

    private sealed record User(string[] Options, WebCaller Web, string Authorization);
}
