using System.Text.Json;
using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Interop.Admin;

/// <summary>A user must not learn from another server's console what a server would refuse that user.</summary>
[Trait("server", "Quoll")]
public sealed class ViewerRightsTests : IAsyncDisposable
{
    private const string Refused = "answers only";

    private readonly TlsSite _site = new();

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    [Fact]
    public async Task The_asked_server_hides_closed_names_although_the_servers_certificate_is_the_superuser()
    {
        var shared = _site.Authority.Issue("CN=admin", TlsSite.Hosts);
        await _site.StartAsync(_ => [$"ssl.keyStore.location={shared}"]);
        await using var owner = await _site.ConnectAsync(3, "app");
        await owner.CreateAsync("/app", "", new CreateOptions { Acl = [new(Permissions.All, "x509", "CN=app")] });
        await owner.CreateAsync("/app/hidden");

        // The owner could list this name itself. Only the asked server can have cut it, so the asking one needs no
        // current ACL.
        await UntilLoadAsync("admin", "/app/hidden");
        foreach (var user in (string[])["app", "other"])
            Assert.DoesNotContain("hidden", $"{await UntilLoadAsync(user, "/app/*")}", StringComparison.Ordinal);

        async Task<JsonElement> UntilLoadAsync(string user, string path)
        {
            var load = default(JsonElement);
            await _site.UntilAsync(path, async () =>
            {
                for (var reads = 0; reads < 50; reads++)
                    await owner.GetAsync("/app/hidden");
                load = await _site.UntilAsync("load", _ => true, user);
                return load.List("rows").Exists(row => row.Text("path") == path);
            });
            return load;
        }
    }

    [Fact]
    public async Task A_server_without_a_console_answers_only_the_superuser_whatever_the_parameters_claim()
    {
        await _site.StartAsync(id => id == 2 ? ["admin.console=off"] : []);
        var claim = Uri.EscapeDataString($"&{ViewCaller.Superuser}");
        using var web = new WebCaller(_site.ConsolePort, _site.Trust, _site.KeyOf("app"), TlsSite.Hosts[0]);

        await _site.UntilAsync("sessions", answer => answer.Refusals() == "");
        foreach (var query in (string[])["", $"?like={claim}", $"?{ViewCaller.Superuser}"])
            await UntilOnlySecondRefusesAsync($"sessions{query}", "app", "with the web console disabled.* on /$");

        Assert.Equal(400, await web.StatusAsync($"/api/v1/sessions?sort=client{claim}"));
        var twice = ViewCaller.Sign($"clients?viewer=x509&{ViewCaller.Superuser}", 2);
        Assert.Matches(Refused, await new ViewCaller(_site, 2).AskAsync(twice, _site.KeyOf("server1")));
    }

    [Theory]
    [InlineData("app"), InlineData("admin")]
    public async Task A_user_whom_only_the_asked_server_has_revoked_gets_no_sessions_load_or_settings(string user)
    {
        var revoked = _site.FileWith($"2200-01-01T00:00:00Z CN={user}\n");
        await _site.StartAsync(id => id == 2 ? [$"revokedCertificatesFile={revoked}"] : []);

        foreach (var topic in (string[])["sessions", "load", "ensemble"])
            await UntilOnlySecondRefusesAsync(topic, user, ".*revoked");
    }

    [Fact]
    public async Task A_proof_opens_only_its_own_question_at_its_own_server_and_never_the_feed()
    {
        await _site.StartAsync();
        var (asked, key) = (new ViewCaller(_site, 2), _site.KeyOf("server1"));
        var question = $"clients?{ViewCaller.Superuser}";
        string[] wrong =
        [
            ViewCaller.Sign(question, asked: 3),
            ViewCaller.Sign(question, 2, minutesAgo: 3),
            ViewCaller.Sign(question, 2).Replace("clients", "servers", StringComparison.Ordinal),
            ViewCaller.Sign(question, 2) + "&limit=1",
        ];
        var feed = ViewCaller.Sign($"changes?{ViewCaller.Superuser}&after=0x0&follow=false", 2);

        Assert.Matches("^{\"total\"", await asked.AskAsync(ViewCaller.Sign(question, 2), key));
        foreach (var line in wrong)
            Assert.Matches("^it has not recognized the asking server", await asked.AskAsync(line, key));
        Assert.Matches(Refused, await asked.AskAsync(feed, key));
        Assert.StartsWith("[", await asked.SendAsync(ViewCaller.Sign("hist?", 2), key), StringComparison.Ordinal);
        foreach (var word in (string[])["hist", ViewCaller.Sign("hist?", 3), ViewCaller.Sign("mntr?", 2)])
            Assert.Matches("not in the whitelist", await asked.SendAsync(word, key));
        Assert.Matches("^{\"server\"", await asked.AskAsync("self?", key, from: TlsSite.Hosts[0]));
    }

    [Fact]
    public async Task A_proof_counts_for_nothing_without_TLS()
    {
        await _site.StartAsync(id =>
        [
            "secureClientPort", "secureClientPortAddress", "client.portUnification=true",
            $"clientPort={_site.Servers[0].Port}", $"clientPortAddress={TlsSite.Hosts[id - 1]}",
        ]);
        var (asked, question) = (new ViewCaller(_site, 2), ViewCaller.Sign($"clients?{ViewCaller.Superuser}", 2));

        Assert.Matches(Refused, await asked.AskAsync(question, key: null));
        Assert.Matches("^{\"total\"", await asked.AskAsync(question, _site.KeyOf("server1")));
    }

    // A server that answers late is missing, too, but for another reason.
    private async Task UntilOnlySecondRefusesAsync(string topic, string user, string why)
    {
        var answer = await _site.UntilAsync(
            topic, each => each.List("unasked").Count == 1 && !each.Refusals().Contains("timed out"), user);
        Assert.Matches($"^{_site.Servers[1].Address}: {why}", answer.Refusals());
    }
}
