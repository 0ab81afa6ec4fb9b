using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Recipes;

namespace Quoll.Interop.Admin;

/// <summary>The console in a browser, under the server's content policy.</summary>
[Trait("server", "Quoll")]
public sealed class ConsoleTests : IAsyncLifetime
{
    private readonly int _port = LoopbackPorts.Free();
    private readonly TempDirectory _profile = new();
    private ServerProcess _server = null!;
    private ZooKeeperClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await ServerProcess.StartAsync(ServerKind.Quoll, "admin.enableServer=true", $"admin.serverPort={_port}");
        _client = await ZooKeeperClient.ConnectAsync(_server.Address);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _server.DisposeAsync();
        _profile.Dispose();
    }

    [Fact]
    public async Task Every_page_shows_what_the_server_has()
    {
        await _client.CreateAsync("/app", """{"retries":3}"""u8.ToArray());
        var theLock = new DistributedLock(_client, "/locks/report");
        await using var held = await theLock.AcquireAsync(TestContext.Current.CancellationToken);

        Assert.Contains(
            "without fault tolerance</h1><p>This console runs", await ReadAsync("overview"), StringComparison.Ordinal);
        Assert.Contains("\"retries\": </span>3", await ReadAsync("znodes/app"), StringComparison.Ordinal);
        Assert.Contains(" holds the lock</h2>", await ReadAsync("recipes/locks/report"), StringComparison.Ordinal);
        Assert.Contains("<h1>1 session</h1>", await ReadAsync("sessions"), StringComparison.Ordinal);
        Assert.Contains("<code>/locks/report</code>", await ReadAsync("changes/locks"), StringComparison.Ordinal);
        Assert.Contains("<code>maxClientCnxns</code>", await ReadAsync("servers"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Markup_in_names_and_data_stays_text()
    {
        await _client.CreateAsync("/<img src=x>", "<script>document.title = 'changed'</script><b>data</b>"u8.ToArray());

        var page = await ReadAsync("znodes/%3Cimg%20src=x%3E");
        Assert.Contains("&lt;b&gt;data&lt;/b&gt;", page, StringComparison.Ordinal);
        Assert.DoesNotContain("<img", page, StringComparison.Ordinal);
        Assert.DoesNotContain("<b>data", page, StringComparison.Ordinal);
        Assert.DoesNotContain("<title>changed", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_page_has_the_overview_in_it_but_does_not_wait_for_a_silent_server()
    {
        var port = LoopbackPorts.Free();
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3) with
        {
            NamesClientPorts = true,
            OwnSettings = number => number == 1 ? ["admin.enableServer=true", $"admin.serverPort={port}"] : [],
        });
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        await Deadline.UntilAsync(TimeSpan.FromMinutes(1), "the page has the sentence", async () =>
            (await http.GetStringAsync("/")).Contains("can lose one more server.&quot;", StringComparison.Ordinal));

        ensemble.Servers[1].Suspend();
        Assert.Contains("data-overview=\"\"", await http.GetStringAsync("/"), StringComparison.Ordinal);
        ensemble.Servers[1].Resume();
    }

    // The page as HTML after its scripts have run and its questions are answered.
    private async Task<string> ReadAsync(string view)
    {
        using var browser = ClientProgram.Start(
            "chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-component-update",
            "--disable-sync", "--no-first-run", $"--user-data-dir={_profile.Path}", "--virtual-time-budget=5000", "--dump-dom",
            $"http://127.0.0.1:{_port}/#/{view}");
        return string.Join('\n', await browser.FinishAsync());
    }
}
