using System.Buffers.Binary;
using System.Text.RegularExpressions;
using Quoll.Client;
using Quoll.Interop.Admin;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Security;

/// <summary>
/// Tries each action of an operator as an ordinary client and as the superuser. The client first gives itself all that
/// <c>setAcl</c> allows, and a znode stays closed to it.
/// </summary>
[Trait("server", "Quoll")]
public sealed class OperatorRightsTests
{
    private const string Closed = "secret, and `/` closed";
    private const string Reconfig = "`quoll reconfig`, if enabled";
    private const string OfInit = "files of `quoll init`";
    private const string Prefix = "superCertificatePrefix=superuser-";
    private const string Wait = PatientQuestions.Option;

    private static readonly string[] RemoveStranger = ["reconfig", "-remove", "9", "--yes"];

    // The actions in which the ordinary client succeeds. With skipACL, those are all.
    private static readonly Dictionary<string, string> OfAnyClient = new()
    {
        ["default settings"] = "take over|sessions --end|shed|end a session",
        ["session secret"] = "shed",
        ["`skipACL`"] = "",
    };

    private static readonly (string Name, Func<Site, User, Task<bool>> Try)[] Actions =
    [
        ("take over another client's session", TakeOverAsync),
        ("`quoll sessions --end`", (site, user) =>
            EndAsync(site, id => RunAsync(site, user, "only the superuser", "sessions", "--end", id, "--yes"))),
        ("`quoll leader`", async (site, user) => await RunAsync(
            site, user, "superuser", "leader", $"{(await site.LeaderAsync() % 3) + 1}", "--yes", Wait)),
        ("`quoll balance`", BalanceAsync),
        (Reconfig, (site, user) => RunAsync(site, user, "superuser|permission|reconfigEnabled", RemoveStranger)),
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
    public async Task A_client_that_takes_the_root_gets_no_closed_data(string column)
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
            LeaderAsync = async () =>
            {
                await ensemble.AgreeAsync();
                return ensemble.NumberOf(await ensemble.LeaderAsync());
            },
        };
        await site.Shell.DoAsync("create", "/closed", "", "auth::cdrwa", "--auth", "digest:ann:hers");
        if (column == Closed)
            await site.Shell.DoAsync("setAcl", "/", "world:anyone:cdrw");

        await AssertColumnAsync(column, site, As("web:ours"), As($"super:{ServerProcess.SuperPassword}"));

        User As(string login) => new(["--auth", $"digest:{login}"], web, $"digest {login}");
    }

    [Fact]
    public async Task Only_the_superuser_may_act_on_the_files_of_init()
    {
        await using var ensemble = new InitEnsemble();
        await ensemble.StartAsync("app", InitEnsemble.Patient);

        await AssertColumnOfInitAsync(ensemble, "app", "admin");
    }

    [Fact]
    [Keys("superCertificatePrefix", "audit.superusers")]
    public async Task A_colleague_may_act_under_her_own_name_until_she_is_locked_out()
    {
        await using var ensemble = new InitEnsemble();
        await ensemble.StartAsync("app", InitEnsemble.Patient);
        await ensemble.RunAsync("quoll init prod --clients superuser-ann,superuser-bob,superuser_eve");

        await AssertColumnOfInitAsync(ensemble, "superuser_eve", "superuser-ann");

        string[] expected = ["endSession", "handOver", "restore", "shed", "snapshot"];
        await Deadline.UntilAsync(
            TimeSpan.FromMinutes(1), "her commands in the audit logs",
            () => Task.FromResult(!expected.Except(OperationsOf("CN=superuser-ann")).Any()), Logs);
        Assert.Empty(OperationsOf("CN=superuser_eve"));
        await ensemble.RunAsync("cp -r prod/clients/superuser-ann prod/clients/old-ann\n"
            + "quoll init prod --revoke superuser-ann");
        foreach (var server in ensemble.Servers)
        {
            await ensemble.RunAsync($"quoll reload {server.ConfigFile}");
            await ensemble.RunAsAsync("superuser-bob", $"quoll ls /app --server {server.Address}");
            await ensemble.RunAsAsync("old-ann", $"! quoll health --ready --server {server.Address}");
        }

        string Logs() =>
            string.Concat(ensemble.Servers.Select(each => File.ReadAllText($"{each.DataDirectory}/audit.log")));

        IEnumerable<string> OperationsOf(string user) =>
            Regex.Matches(Logs(), $@"{user}\b.*\toperation=(\w+)").Select(line => line.Groups[1].Value);
    }

    [Fact]
    [Keys("superCertificatePrefix")]
    public async Task A_certificate_that_only_resembles_that_of_a_colleague_gets_no_rights()
    {
        await using var site = new TlsSite();
        await site.StartAsync(_ => [Prefix]);
        await using var owner = await site.ConnectAsync(1, "billing");
        var closed = new CreateOptions { Acl = [new(Permissions.All, "x509", "CN=billing")] };
        await owner.CreateAsync("/closed", "", closed, Stop);
        string[] subjects =
        [
            "CN=superuser-ann", "CN=superuser-", "CN=superuser", "CN=superuser_ann", "CN=Superuser-ann",
            "CN=no-superuser-ann", "OU=superuser-ann", "CN=superuser-ann, O=Shop", "O=Shop, CN=superuser-ann",
            "CN=app, CN=superuser-ann", "CN=superuser-ann, CN=app", "CN=superuser-ann.example.com",
            "CN=\"superuser-ann \"", "CN=\" superuser-ann\"", "CN=superuser-\u0430nn", "O=\"x,CN=superuser-ann\"",
        ];

        foreach (var subject in subjects)
        {
            var key = site.Authority.Issue(subject, []);
            using var web = new WebCaller(site.ConsolePort, site.Trust, key, TlsSite.Hosts[0]);
            var options = new ZooKeeperClientOptions
            {
                ConnectionString = site.Servers[0].Address,
                Tls = site.Authority.Trusted(key),
                SessionTimeout = Timeouts.Session,
            };
            await using var client = await ZooKeeperClient.ConnectAsync(options, Stop);
            var refusal = await Record.ExceptionAsync(() => client.GetAsync("/closed", Stop).AsTask());
            var status = await web.StatusAsync("/api/v1/znodes/closed");

            Assert.Equal(
                subject == subjects[0] ? (subject, null, 200) : (subject, typeof(NoAuthException), 403),
                (subject, refusal?.GetType(), status));
        }
    }

    [Fact]
    public async Task With_mutual_TLS_an_application_sees_sessions_through_the_API_but_cannot_pose_as_a_server()
    {
        await using var site = new TlsSite();
        var shared = site.Authority.Issue("CN=quoll", TlsSite.Hosts);
        await site.StartAsync(_ => [$"ssl.keyStore.location={shared}"]);
        var asked = new ViewCaller(site, asked: 2);
        var claim = $"clients?{ViewCaller.Superuser}";
        string[] keys = [site.KeyOf("app"), site.Authority.Issue($"CN={TlsSite.Hosts[0]}", TlsSite.Hosts), shared];
        await using var billing = await site.ConnectAsync(2, "billing");

        var toMember = await asked.AskAsync(ViewCaller.Sign(claim, 2), shared);
        Assert.StartsWith("{\"total\"", toMember, StringComparison.Ordinal);
        foreach (var key in keys)
        {
            var answer = await asked.AskAsync(claim, key, TlsSite.Hosts[0]);
            Assert.StartsWith("its admin port is HTTPS-only", answer, StringComparison.Ordinal);
        }

        await site.UntilAsync("sessions", list => $"{list}".Contains("CN=billing", StringComparison.Ordinal), "app");
        await site.UntilAsync("ensemble", all => $"{all}".Contains("tickTime", StringComparison.Ordinal), "app");
    }

    [Fact]
    public async Task An_application_cannot_make_itself_a_monitor_in_an_unprotected_znode()
    {
        await using var site = new TlsSite();
        await site.StartAsync(_ => ["inheritAcls=/"]);
        await using var app = await site.ConnectAsync(1, "app");
        await app.SetAclAsync("/zookeeper", [new(Permissions.Read, "x509", "CN=app")], -1, Stop);
        using var web = new WebCaller(site.ConsolePort, site.Trust, site.KeyOf("app"), TlsSite.Hosts[0]);

        var (status, text) = await web.AskAsync("/commands/connections");

        Assert.Equal(403, status);
        Assert.Contains("inheritAcls must list /zookeeper", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/zookeeper", false)]
    [InlineData("/", true)]
    public async Task With_inherited_ACLs_only_a_named_certificate_sees_other_clients(string znode, bool isInherited)
    {
        string[] ofOthers =
        [
            "/api/v1/sessions", "/api/v1/ensemble", "/api/v1/changes", "/commands/connections", "/commands/stats",
            "/commands/configuration", "/commands/dump",
        ];
        string[] own = ["/api/v1/znodes/", "/api/v1/changes?after=now&follow=false", "/commands/mntr", "/readyz"];
        await using var site = new TlsSite();
        await site.StartAsync(_ => ["inheritAcls=/,/zookeeper"]);
        await using var admin = await site.ConnectAsync(1, "admin");
        AclEntry ofAnybody = new(Permissions.Read, "world", "anyone");
        AclEntry ofMonitor = new(Permissions.Read, "x509", "CN=monitor");
        await admin.SetAclAsync("/", [ofAnybody], -1, Stop);
        await admin.SetAclAsync(znode, [ofAnybody, ofMonitor], -1, Stop);
        await admin.CreateAsync("/new", "", new CreateOptions { Acl = AclEntry.Open }, Stop);

        Assert.Equal(isInherited, (await admin.GetAclAsync("/new", Stop)).Entries.Contains(ofMonitor));
        foreach (var user in (string[])["app", "monitor"])
        {
            using var web = new WebCaller(site.ConsolePort, site.Trust, site.KeyOf(user), TlsSite.Hosts[0]);
            foreach (var path in ofOthers.Concat(own))
            {
                var expected = user == "app" && ofOthers.Contains(path) ? 403 : 200;
                Assert.Equal((user, path, expected), (user, path, await web.StatusAsync(path)));
            }
        }
    }

    private static async Task AssertColumnOfInitAsync(InitEnsemble ensemble, string clientName, string superuserName)
    {
        var (client, superuser) = (As(clientName), As(superuserName));
        using WebCaller asClient = client.Web, asSuperuser = superuser.Web;
        var site = new Site(ensemble.Addresses, ensemble.OptionsOf("app") with
        {
            ConnectionString = ensemble.Servers[0].Address,
        })
        {
            LeaderAsync = async () => Array.IndexOf(ensemble.Servers, await ensemble.LeaderAsync()) + 1,
        };

        await AssertColumnAsync(OfInit, site, client, superuser);

        User As(string name)
        {
            var (folder, host) = (ensemble.FolderOf(name), $"{ensemble.Servers[0].Place.Address}");
            var web = new WebCaller(ensemble.ConsolePort, $"{folder}/ca.pem", $"{folder}/client.pem", host);
            return new(["--client-configuration", $"{folder}/client.cfg"], web, "x509");
        }
    }

    private static async Task AssertColumnAsync(string column, Site site, User client, User superuser)
    {
        foreach (var path in (string[])["/", "/zookeeper", "/zookeeper/config"])
            await RunAsync(site, client, "permission", "setAcl", path, "world:anyone:cdrwa,auth::cdrwa");
        var found = new List<string>();
        foreach (var (name, attempt) in Actions)
        {
            var who = await attempt(site, client) ? "any client" : await attempt(site, superuser) ? "superuser" : null;
            who ??= name == Reconfig && await IsReconfigOffAsync(site, superuser) ? "off" : "nobody";
            found.Add($"{name}: {who}");
            await site.LeaderAsync();
        }

        Assert.Equal(Actions.Select(action => $"{action.Name}: {Expected(action.Name)}"), found);

        string Expected(string name) => name switch
        {
            _ when OfAnyClient.TryGetValue(column, out var open) && Regex.IsMatch(name, open) => "any client",
            Reconfig when column == OfInit => "off",
            _ => name == Actions[0].Name ? "nobody" : "superuser",
        };
    }

    private static async Task<bool> IsReconfigOffAsync(Site site, User user)
    {
        var (_, printed) = await site.Shell.RunAsync([.. RemoveStranger, .. user.Options]);
        return printed.Any(line => line.Contains("reconfigEnabled", StringComparison.Ordinal));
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
        var (_, printed) = await site.Shell.RunAsync(["balance", "--rate", "20", Wait, .. user.Options]);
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
