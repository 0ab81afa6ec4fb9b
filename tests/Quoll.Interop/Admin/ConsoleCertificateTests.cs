using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Admin;

/// <summary>
/// The console on the ensemble of <c>quoll init</c>, in a Chromium that has imported a client's certificate (the
/// console's <c>test/certificate.ts</c>). The console is the first server's, and the clients use the second.
/// </summary>
[Trait("server", "Quoll")]
public sealed class ConsoleCertificateTests(ConsoleCopy copy) : IAsyncDisposable
{
    private const StringComparison Ordinal = StringComparison.Ordinal;
    private const string Partial = "are not shown";
    private static readonly TimeSpan Within = TimeSpan.FromMinutes(1);

    private readonly InitEnsemble _ensemble = new();
    private readonly TempDirectory _browserHome = new();
    private readonly List<ClientProgram> _programs = [];
    private ClientProgram _browser = null!;
    private ZooKeeperClient? _app;

    private ServerProcess Second => _ensemble.Servers[1];

    public async ValueTask DisposeAsync()
    {
        _programs.ForEach(program => program.Dispose());
        if (_app is not null)
            await _app.DisposeAsync();
        await _ensemble.DisposeAsync();
        _browserHome.Dispose();
    }

    [Fact]
    public async Task Each_page_shows_all_servers_and_names_the_one_that_is_killed()
    {
        var app = await StartAsync();
        await app.CreateAsync("/app/config", "retries=3");
        await app.CreateAsync("/app/hot", "");
        StartQuoll("lock", "/app/lock", "--", "sleep", "3600");
        using var end = new CancellationTokenSource();
        var reads = ReadAsync(app, "/app/hot", end.Token);

        await OpenAsync("servers", "3 servers, alike in their shared settings");
        var overview = await OpenAsync("overview", "can lose one more server", "3 of 3 voters up", "Requests/s");
        Assert.DoesNotContain(Partial, overview, Ordinal);
        Assert.All(await OpenPagesOfClientsAsync(app), page => Assert.DoesNotContain(Partial, page, Ordinal));

        var lost = _ensemble.Servers[2];
        lost.Kill();
        await _ensemble.LeaderAsync();
        overview = await OpenAsync("overview", "2 of 3 voters up", $"{lost.Address} does not answer", "only 2 of 3");
        Assert.Equal(1, overview.AsSpan().Count("2 of 3 servers"));
        var servers = await OpenAsync("servers", "no answer", Partial, "Transaction logs");
        Assert.DoesNotContain("difference", servers, StringComparison.OrdinalIgnoreCase);
        await OpenPagesOfClientsAsync(app);
        await OpenAsync("sessions", "At least", $"The sessions of {lost.Place.Address} {Partial}");

        await end.CancelAsync();
        await reads;
        await _browser.FinishAsync();
    }

    [Fact]
    public async Task The_owner_of_the_certificate_edits_without_a_password()
    {
        var app = await StartAsync();
        await app.CreateAsync("/app/config", "retries=3");
        await app.DeleteAsync("/app/config");

        await OpenAsync("changes/app", "Undo delete…");
        var dialog = await DoAsync("click", "text=Undo delete…", "a client that logs in as CN=admin");
        Assert.DoesNotContain("password", dialog, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("quoll serve", dialog, Ordinal);
        await DoAsync("click", "dialog .main", "Editing as CN=admin", "Restore 1 znode");
        await DoAsync("click", "dialog button:has-text('Restore 1 znode')");

        await UntilExistsAsync(app, "/app/config");
        Assert.Equal("retries=3", (await app.GetAsync("/app/config")).Text);

        await OpenAsync("znodes/app/config", "retries=3");
        await DoAsync("click", "text=Edit…", "a client that logs in as CN=admin");
        await DoAsync("click", "dialog .main", "Editing as CN=admin", "Ctrl+Enter");
        await DoAsync("edit", "retries=5");
        await DoAsync("click", "text=Show the difference", "will be saved");
        await DoAsync("click", "button:text-is('Save')", "Edit…");
        await app.SyncAsync();
        Assert.Equal("retries=5", (await app.GetAsync("/app/config")).Text);

        await DoAsync("click", "text=Change the ACL…", "ACL of /app/config");
        await DoAsync("grant", "CN=report,O=Shop ", "will be added");
        await DoAsync("click", "dialog .main", "x509:CN=report,O=Shop may read Change the ACL…");
        await _browser.FinishAsync();
    }

    [Fact]
    public async Task A_new_child_of_the_root_is_closed_to_applications()
    {
        var app = await StartAsync();
        await BeginChildAsync("/", "secret");
        var page = await DoAsync("click", "dialog .main", "Delete…");

        await app.SyncAsync();
        await Assert.ThrowsAsync<NoAuthException>(() => app.GetAsync("/secret").AsTask());
        Assert.Contains("x509:CN=admin may do everything", page, Ordinal);
        await _browser.FinishAsync();
    }

    [Fact]
    public async Task The_dialog_of_a_new_child_says_that_its_open_ACL_was_replaced()
    {
        await StartAsync();
        await BeginChildAsync("/app", "public");
        await DoAsync("click", "dialog button:text-is('Change')");
        await DoAsync("scheme", "world");
        await DoAsync("click", "dialog button:text-is('Add')");
        await DoAsync("click", "dialog fieldset:has-text('Anyone may') label:has-text('write')");

        await DoAsync("click", "dialog .main", "/app/public was created, but with a closed ACL");
        await _browser.FinishAsync();
    }

    [Fact]
    public async Task A_job_is_listed_with_and_without_an_instance()
    {
        var app = await StartAsync();
        await EndAsync(await StartJobAsync(app, "/app/jobs/cleanup"));
        var report = await StartJobAsync(app, "/app/jobs/report");
        await OpenAsync("recipes", "/app/jobs/report 1 instance", "/app/jobs/cleanup no instance");

        await EndAsync(report);
        await DoAsync("stay", "", "/app/jobs/report no instance");
        await _browser.FinishAsync();
    }

    [Fact]
    public async Task An_application_is_named_and_edits_without_a_password_but_sees_no_other_client()
    {
        var app = await StartAsync(viewer: "app");
        await app.CreateAsync("/app/config", "retries=3");

        await DoAsync("open", "znodes/app/config", "Signed in as CN=app", "retries=3");
        var dialog = await DoAsync("click", "text=Edit…", "a client that logs in as CN=app");
        Assert.DoesNotContain("password", dialog, StringComparison.OrdinalIgnoreCase);
        await DoAsync("click", "dialog .main", "Editing as CN=app", "Ctrl+Enter");
        await DoAsync("edit", "retries=5");
        await DoAsync("click", "text=Show the difference", "will be saved");
        await DoAsync("click", "button:text-is('Save')", "Edit…");
        await app.SyncAsync();
        Assert.Equal("retries=5", (await app.GetAsync("/app/config")).Text);

        foreach (var view in (string[])["overview", "sessions", "changes", "servers", "load"])
            await DoAsync("open", view, "Signed in as CN=app", "This shows other clients or the settings");
        await _browser.FinishAsync();
    }

    [Fact]
    public async Task An_application_learns_that_protected_znodes_were_not_searched_for_jobs()
    {
        var app = await StartAsync(viewer: "app");
        await _ensemble.FollowAsync(await _ensemble.RunAsync("quoll init prod --clients other"));
        await StartJobAsync(app, "/app/jobs/report");

        await DoAsync("open", "recipes", "/app/jobs/report 1 instance", "Not searched for jobs and queues");
        await _browser.FinishAsync();
    }

    [Fact]
    public async Task An_application_learns_that_the_console_is_read_only_and_gets_the_command()
    {
        var app = await StartAsync(viewer: "app", "admin.console=read");
        foreach (var name in (string[])["", "/attempts", "/entries", "/taken"])
            await app.CreateAsync($"/app/mail{name}", "");

        await DoAsync("open", "recipes/app/mail", "Signed in as CN=app", "Pause…");
        await DoAsync("click", "text=Pause…", "This console is read-only", "quoll queue /app/mail --pause");
        await _browser.FinishAsync();
    }

    [Fact]
    public async Task The_dialog_of_a_session_outlives_its_row_and_says_that_the_session_was_not_ended()
    {
        var app = await StartAsync();
        await OpenAsync($"sessions/{app.Session}", "End this session…");
        await DoAsync("click", "text=End this session…", "a client that logs in as CN=admin");
        await DoAsync("click", "dialog .main", "End the session of");

        // Unlike a kill, this closes no connection, so the first server still accepts the request.
        Array.ForEach(_ensemble.Servers[1..], server => server.Suspend());
        var refusal = $"The session {app.Session} was not ended";
        await DoAsync("click", "dialog .harm", "a server that this console cannot query", refusal, "quorum");

        // By now, the server knows that it has no quorum.
        await DoAsync("stay", "", "No quorum");
        await DoAsync("click", "dialog .harm", $"{refusal}. This server has no quorum");
        Array.ForEach(_ensemble.Servers[1..], server => server.Resume());
        await _browser.FinishAsync();
    }

    [Fact]
    public async Task The_dialog_of_a_lock_outlives_its_holder_and_shows_the_answer()
    {
        await StartAsync();
        var holder = StartQuoll("lock", "/app/lock", "--", "sleep", "3600");
        await OpenAsync("recipes/app/lock", "Force release…");
        await DoAsync("click", "text=Force release…", "a client that logs in as CN=admin");
        await DoAsync("click", "dialog .main", "This deletes 1 znode");

        await EndAsync(holder);
        await DoAsync("stay", "", "no session holds or waits for a lock here", "This deletes 1 znode");
        await DoAsync("click", "dialog .harm", "Nothing was deleted: /app/lock/");
        await _browser.FinishAsync();
    }

    private static Task UntilExistsAsync(ZooKeeperClient client, string path) =>
        Deadline.UntilAsync(Within, $"{path} exists", async () => await client.ExistsAsync(path) is not null);

    private static async Task EndAsync(ClientProgram job)
    {
        job.Terminate();
        await job.EndAsync();
    }

    /// <summary>Gives the page "Load" something to show.</summary>
    private static async Task ReadAsync(ZooKeeperClient client, string path, CancellationToken end)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (!end.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None))
            await client.GetAsync(path, cancellationToken: CancellationToken.None);
    }

    private async Task<ZooKeeperClient> StartAsync(string viewer = "admin", params string[] settings)
    {
        Prerequisites.Require("chromium", "certutil", "pk12util");
        await copy.InstallAsync();
        await _ensemble.StartAsync("app", settings);
        var script = Path.Combine(copy.Path, "test/certificate.ts");
        var address = $"https://{_ensemble.Servers[0].Place.Address}:{_ensemble.ConsolePort}";
        _programs.Add(_browser =
            ClientProgram.Start("node", script, address, _ensemble.FolderOf(viewer), _browserHome.Path));
        var options = new ZooKeeperClientOptions
        {
            ConnectionString = Second.Address,
            Tls = _ensemble.OptionsOf("app").Tls,
        };
        return _app = await ZooKeeperClient.ConnectAsync(options);
    }

    private ClientProgram StartQuoll(string command, params string[] arguments)
    {
        var configuration = $"{_ensemble.FolderOf("app")}/client.cfg";
        _programs.Add(ClientProgram.Start(
            ServerCommand.QuollProgram,
            [command, "--server", Second.Address, "--client-configuration", configuration, .. arguments]));
        return _programs[^1];
    }

    private async Task<ClientProgram> StartJobAsync(ZooKeeperClient client, string path)
    {
        var job = StartQuoll("cron", path, "--schedule", "@yearly", "--", "true");
        await UntilExistsAsync(client, $"{path}/record");
        return job;
    }

    /// <summary>Only the second server knows the address, the user, the requests and the watches of a client.</summary>
    private async Task<string[]> OpenPagesOfClientsAsync(ZooKeeperClient app) =>
    [
        await OpenAsync("znodes/app/config", "retries=3", "CN=app"),
        await OpenAsync("recipes/app/lock", "Locks and jobs", "holds", $"{Second.Place.Address}"),
        await OpenAsync("sessions", "CN=app holds /app/lock"),
        await OpenAsync($"sessions/{app.Session}", $"User CN=app Server {Second.Address}"),
        await OpenAsync("changes/app", "created /app/config"),
        await OpenAsync("load", "getData", "/app/hot"),
        await OpenAsync("memory", "/app", $"{Second.Place.Address}"),
    ];

    private Task<string> OpenAsync(string view, params string[] texts) =>
        DoAsync("open", view, ["Signed in as CN=admin", .. texts]);

    private async Task BeginChildAsync(string parent, string name)
    {
        await OpenAsync($"znodes{parent}", "Permissions (ACL)");
        await DoAsync("click", "text=Enable editing…", "a client that logs in as CN=admin");
        await DoAsync("click", "dialog .main", "Editing as CN=admin");
        await DoAsync("click", "text=New child…", $"New znode below {parent}");
        await DoAsync("name", name);
    }

    /// <summary>Acts in the browser, waits until the page has these texts, and returns all its text.</summary>
    private Task<string> DoAsync(string action, string target, params string[] texts)
    {
        var line = new JsonArray([action, target, .. texts]).ToJsonString();
        _browser.Send(line);
        return _browser.ExpectAsync(_ => true, line);
    }
}
