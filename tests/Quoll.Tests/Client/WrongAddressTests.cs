using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quoll.Client;
using Quoll.Client.Session;
using Quoll.Extensions;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Client;

/// <summary>Mistakes in a connection string or a login are named.</summary>
public sealed class WrongAddressTests : IDisposable
{
    private readonly FakeLogCollector _log = new();
    private readonly TestClock _clock = new();
    private readonly LoggerFactory _logs;

    public WrongAddressTests() => _logs = new LoggerFactory([new FakeLoggerProvider(_log)]);

    private IEnumerable<string> Warnings
    {
        get
        {
            // A client writes its log in a work item, for which only the clock waits.
            _clock.Advance(TimeSpan.Zero);
            return from line in _log.GetSnapshot() where line.Level >= LogLevel.Warning select line.Message;
        }
    }

    public void Dispose() => _logs.Dispose();

    [Theory]
    [InlineData("zk1:2181/shop,zk2:2181/shop", "zk1:2181,zk2:2181/shop")]
    [InlineData("zk1/a/b/, zk2/a/b/, [::1]:2182/a/b/", "zk1:2181,zk2,[::1]:2182/a/b")]
    [InlineData("zk1,zk2/shop,zk3,zk4/shop", "zk1:2181,zk2:2181,zk3,zk4/shop")]
    [InlineData("zk1/shop,zk2/shop,", "zk1:2181,zk2/shop")]
    [InlineData("zk1,zk2/shop", null)]
    [InlineData("zk1/a,b", null)]
    [InlineData("zk1/a,b/c", null)]
    [InlineData("zk1/a,/a", null)]
    [InlineData("zk1/a,b/c/a", null)]
    public void Only_a_root_that_repeats_itself_after_a_server_is_a_mistake(string text, string? meant) =>
        Assert.Equal(meant, ServerAddresses.Parse(text).RepeatedRoot?.Split(' ')[^1]);

    [Theory]
    [InlineData("/app ", "/app")]
    [InlineData("/app\u00A0", "/app")]
    [InlineData("/app/ ", "/app/")]
    [InlineData("/ ", "/")]
    [InlineData("/app # production", "/app")]
    [InlineData("/my app   #see docs/servers", "/my app")]
    [InlineData("/app ; production", "/app")]
    [InlineData("/app;", "/app")]
    [InlineData("/app, ", "/app")]
    [InlineData("/app,zk3:2181", "/app")]
    [InlineData("/app; zk3:2181; [::1]:2181;", "/app")]
    [InlineData("/config/orders,prod", null)]
    [InlineData("/my app", null)]
    [InlineData("/c#", null)]
    [InlineData("/a;b", null)]
    public async Task A_root_with_text_after_it_is_not_created_but_an_existing_one_works(string root, string? meant)
    {
        await using var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        var client = zk.CreateClient(
            options => options with { ConnectionString = options.ConnectionString + root, LoggerFactory = _logs });

        if (meant is not null)
        {
            await Assert.ThrowsAsync<ArgumentException>(() => client.PutAsync("/a", "x").AsTask());
            await zk.CreateClient().PutAsync(root, "");
        }

        await client.PutAsync("/a", "x");

        Assert.Equal(root, client.Root);
        if (meant is null)
            Assert.Empty(Warnings);
        else
            Assert.Contains($"its chroot is '{root}', and not '{meant}'", Assert.Single(Warnings));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData(" ", true)]
    [InlineData(":", true)]
    [InlineData("bob:", true)]
    [InlineData("bob", true)]
    [InlineData("bob:secret", false)]
    [InlineData("bob:secret:", false)]
    [InlineData(":secret", false)]
    public async Task A_digest_without_a_password_gets_a_warning_and_is_not_sent(string secret, bool isEmpty)
    {
        await using var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        var credentials = new ZooKeeperSettings { Digest = secret }.ToOptions().Credentials;
        var client = zk.CreateClient(options => options with { Credentials = credentials, LoggerFactory = _logs });

        var identities = await client.WhoAmIAsync();
        var refusal = Record.Exception((client.Options with { DefaultAcl = AclEntry.Creator }).Validate);

        Assert.Equal(!isEmpty, identities.Any(identity => identity.Scheme == "digest"));
        Assert.Equal(isEmpty, refusal is ArgumentException);
        Assert.Equal(isEmpty ? 1 : 0, Warnings.Count(line => line.Contains("Digest login has an empty password")));
    }

    [Theory]
    [InlineData("zk1\uFF1A2181")]
    [InlineData("zk1:2181\uFF0Czk2:2181/app")]
    public void A_full_width_sign_is_named_as_such(string text) =>
        Assert.Contains("full-width", Assert.Throws<ArgumentException>(() => ServerAddresses.Parse(text)).Message);

    [Theory]
    [InlineData("zk://", "host:2181/app")]
    [InlineData("dns-srv://", "_zookeeper._tcp.example.com")]
    public void A_URL_is_named_as_such(string scheme, string rest) => Assert.Contains(
        $"Remove '{scheme}', and name each server by its host and port",
        Assert.Throws<ArgumentException>(() => ServerAddresses.Parse(scheme + rest)).Message);

    [Fact]
    public async Task A_repeated_root_is_not_created_but_an_existing_one_keeps_working()
    {
        const string Root = "/shop,zk2:2181/shop";
        await using var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        var plain = zk.CreateClient();
        var client = zk.CreateClient(
            options => options with { ConnectionString = options.ConnectionString + Root, LoggerFactory = _logs });
        Func<Task>[] creations =
        [
            () => new DistributedLock(client, "/lock").AcquireAsync().AsTask(),
            () => client.PutAsync("/a", "x").AsTask(),
            () => client.WithRoot("/deeper").CreateRootAsync().AsTask(),
        ];

        foreach (var create in creations)
            Assert.EndsWith("zk2:2181/shop", (await Assert.ThrowsAsync<ArgumentException>(create)).Message);

        Assert.Equal(["zookeeper"], (await plain.GetChildrenAsync("/")).Names);
        await plain.PutAsync(Root, "");
        await client.SyncAsync();
        foreach (var create in creations)
            await create();
        Assert.Contains("a chroot after each server", Assert.Single(Warnings));
    }

    [Fact]
    public async Task Each_outage_that_outlasts_the_request_timeout_gets_one_warning_with_its_cause()
    {
        await using var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        var isReachable = false;
        var client = zk.CreateClient(options => options with
        {
            Connect = (host, port, stop) =>
                isReachable ? zk.ConnectAsync(host, port, stop) : throw new IOException("no route"),
            LoggerFactory = _logs,
        });
        for (var outage = 0; outage < 2; outage++)
        {
            _clock.Advance(TimeSpan.FromSeconds(14));
            Assert.Equal(outage, Warnings.Count());
            _clock.Advance(TimeSpan.FromSeconds(60));
            Assert.Equal(outage + 1, Warnings.Count(line => line.EndsWith("no route", StringComparison.Ordinal)));

            isReachable = true;
            _clock.Advance(TimeSpan.FromSeconds(30));
            Assert.Equal(ConnectionState.Connected, client.State.State);
            isReachable = false;
            foreach (var server in zk.Servers)
                zk.Faults.BreakClients(server);
        }
    }
}
