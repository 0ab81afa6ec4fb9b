using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Tools.StatusClient;

namespace Quoll.Interop.Admin;

/// <summary>A console warns of the other members' faults, and causes no warnings with its own questions.</summary>
[Trait("server", "Quoll")]
public sealed class MemberWarningTests : IAsyncDisposable
{
    private const string Whole = "numbers, numbers, numbers";

    private readonly TlsSite _site = new();

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    // A server does not start with such a certificate, so other listeners present them.
    [Fact]
    public async Task A_member_whose_certificate_has_expired_or_is_not_valid_yet_is_a_warning_with_the_date()
    {
        X509Certificate2 expired = CertificateOf(2, from: -2, to: -1), early = CertificateOf(3, from: 1, to: 2);
        using TcpListener second = Present(2, expired), third = Present(3, early);
        await _site.StartUnderFirstAsync(id => id == 1
            ? [$"{_site.EntryOf(2)};;{second.LocalEndpoint}", $"{_site.EntryOf(3)};;{third.LocalEndpoint}"]
            : []);
        string[] expected =
        [
            $"{second.LocalEndpoint}: its certificate expired on {expired.NotAfter.ToUniversalTime():u}",
            $"{third.LocalEndpoint}: its certificate is not valid before {early.NotBefore.ToUniversalTime():u}",
        ];

        // The second answer comes from the pause after a refused certificate.
        for (var times = 0; times < 2; times++)
        {
            var overview = await _site.UntilAsync("overview", answer =>
                answer.States() == "numbers, in sync, in sync" && expected.All(Findings(answer).Contains));
            Assert.All(overview.List("findings"), finding => Assert.Equal("warn", finding.Text("weight")));
        }

        var shell = new QuollShell(_site.Servers[0].Address);
        await _site.UntilAsync("the warnings of doctor", async () =>
        {
            var (code, printed) =
                await shell.RunAsync("doctor", "--client-configuration", _site.ConfigurationOf("admin"));
            return code == 0 && expected.All(string.Join('\n', printed).Contains);
        });
    }

    [Fact]
    public async Task Only_a_client_and_no_question_counts_as_connected_with_an_expiring_certificate()
    {
        const string Warning = "a client is connected with a certificate that expires in 9 days";
        await _site.StartAsync(id =>
            [$"ssl.keyStore.location={_site.Authority.Issue($"CN=server{id}", TlsSite.Hosts, from: -90, to: 10)}"]);
        var tls = _site.Authority.Trusted(_site.Authority.Issue("CN=app", [], from: -90, to: 10));

        // This connection may still send a word.
        await using var undecided = await new FourLetterWord(tls).OpenAsync(_site.Servers[1].Address, default);
        var overview = await _site.UntilAsync("overview", answer => answer.States() == Whole);
        Assert.DoesNotContain(Warning, Findings(overview), StringComparison.Ordinal);

        await using var client = await ZooKeeperClient.ConnectAsync(
            new ZooKeeperClientOptions { ConnectionString = _site.Servers[1].Address, Tls = tls });
        await _site.UntilAsync("overview", answer => Findings(answer).Contains(Warning, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_burst_of_viewers_stays_below_the_members_limit_and_a_real_refusal_has_an_age()
    {
        await _site.StartAsync(id => id == 1 ? ["maxClientCnxns=0"] : ["maxClientCnxns=30"]);
        using var web = new WebCaller(_site.ConsolePort, _site.Trust, _site.KeyOf("app"), TlsSite.Hosts[0]);

        var statuses = await Task.WhenAll(Enumerable.Range(0, 95).Select(_ => web.StatusAsync("/api/v1/overview")));

        Assert.InRange(statuses.Count(status => status == 200), 31, 95);
        await _site.UntilAsync("overview", answer => answer.States() == Whole);
        Assert.All(_site.Servers, server => Assert.DoesNotContain("(maxClientCnxns)", server.WholeOutput));

        await PatientQuestions.AskAsync(_site.Servers[1].Address, tls: null);
        await _site.UntilAsync("overview", answer => Findings(answer).Contains(" in all, the last 0 min ago."));
    }

    private static string Findings(JsonElement overview) =>
        string.Join('\n', overview.List("findings").Select(finding => finding.Text("text")));

    private static TcpListener Present(int id, X509Certificate2 certificate)
    {
        var listener = new TcpListener(IPAddress.Parse(TlsSite.Hosts[id - 1]), 0);
        listener.Start();
        _ = AcceptAsync();
        return listener;

        // It ends with the listener.
        async Task AcceptAsync()
        {
            while (true)
            {
                await using var stream = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(), true));
                var failure = await Record.ExceptionAsync(() => stream.AuthenticateAsServerAsync(certificate));
                Assert.True(failure is null or AuthenticationException or IOException);
            }
        }
    }

    private X509Certificate2 CertificateOf(int id, int from, int to) => X509Certificate2.CreateFromPemFile(
        _site.Authority.Issue($"CN=server{id}", [TlsSite.Hosts[id - 1]], from, to));
}
