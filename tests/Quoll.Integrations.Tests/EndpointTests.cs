using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;
using Quoll.Client;
using Quoll.Extensions;
using Quoll.Recipes;
using Quoll.ServiceDiscovery;
using Quoll.Testing;

namespace Quoll.Integrations.Tests;

/// <summary>Registration and resolution by .NET's service discovery.</summary>
public sealed class EndpointTests : IAsyncLifetime
{
    private readonly TestClock _clock = new();
    private TestEnsemble _zk = null!;
    private ZooKeeperClient _client = null!;
    private WebApplication _app = null!;

    private ServicePresence Presence => _app.Services.GetRequiredService<ServicePresence>();

    private ServiceRegistry Registry => new(_client, "/services");

    public async ValueTask InitializeAsync()
    {
        _zk = await TestEnsemble.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        _client = _zk.CreateClient();
        await _client.AddAuthAsync(Credential.Digest("bob", "secret"));
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { Args = ["Services:pinned:http:0=http://chosen:1"] });
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(_ => _zk.CreateClient()).AddSingleton<TimeProvider>(_clock)
            .AddZooKeeperServiceDiscovery().AddZooKeeperServiceInstance("Orders")
            .AddZooKeeperLeaderService<Master>("master", "/masters")
            .Configure<ZooKeeperDiscoveryOptions>(options => options.LeaveDelay = TimeSpan.Zero);
        _app = builder.Build();
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        await _client.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Theory]
    [InlineData("http://orders", "http://[::1]:81/ http://b:82/")]
    [InlineData("https+http://orders", "https://b:444/")]
    [InlineData("https+http://plain", "http://c:83/")]
    [InlineData("http://orders:9090", "http://[::1]:81/ http://b:82/")]
    [InlineData("https+http://orders:9090", "https://b:444/")]
    [InlineData("http://absent:9090", "absent:9090")]
    [InlineData("http://OrderService", "http://c:83/")]
    [InlineData("https://plain", "plain:443")]
    [InlineData("http://pinned", "http://chosen:1/")]
    [InlineData("http://shop.example", "shop.example:80")]
    public async Task A_name_resolves_to_the_valid_instances_with_its_scheme(string name, string expected)
    {
        await RegisterAsync("orders", "::1", 81);
        await RegisterAsync("orders", "b", 82, 444);
        await RegisterAsync("orders", "no host", 80);
        await RegisterAsync("orders", "d", 70000);
        foreach (var other in new[] { "plain", "pinned", "shop.example", "OrderService", "Orders" })
            await RegisterAsync(other, "c", 83);
        Assert.Equal(expected, Describe(await ResolveAsync(name)));
    }

    [Fact]
    public async Task An_option_selects_the_port_of_the_uri()
    {
        _app.Services.GetRequiredService<IOptions<ZooKeeperDiscoveryOptions>>().Value.UsesPortOfUri = true;
        await RegisterAsync("orders", "b", 82, 444);

        Assert.Equal("http://b:9090/", Describe(await ResolveAsync("http://orders:9090")));
        Assert.Equal("https://b:9090/", Describe(await ResolveAsync("https+http://orders:9090")));
        Assert.Equal("http://b:82/", Describe(await ResolveAsync("http://orders")));
    }

    [Fact]
    public async Task A_caller_follows_a_name_with_another_case_until_the_one_in_lower_case_exists()
    {
        Assert.Equal("billing:80", Describe(await ResolveAsync("http://billing")));
        await RegisterAsync("Billing", "a", 81);
        await AdvanceUntilAsync(async () => Describe(await ResolveAsync("http://billing")) == "http://a:81/");
        await RegisterAsync("billing", "b", 82);
        await AdvanceUntilAsync(async () => Describe(await ResolveAsync("http://billing")) == "http://b:82/");
    }

    [Fact]
    public async Task A_caller_that_may_not_list_the_services_finds_its_own()
    {
        await RegisterAsync("billing", "a", 81);
        await _client.SetAclAsync("/services", AclEntry.Creator);
        Assert.Equal("http://a:81/", Describe(await ResolveAsync("http://billing")));
    }

    [Fact]
    public async Task A_change_is_reported_after_the_name_was_not_used_for_minutes()
    {
        await _client.WithRoot("/services/orders").CreateRootAsync();
        var changed = ChangeOf(await ResolveAsync("http://orders"));
        _clock.Advance(TimeSpan.FromMinutes(2));
        await RegisterAsync("orders", "a", 81);
        await changed;
        Assert.Equal("http://a:81/", Describe(await ResolveAsync("http://orders")));
    }

    [Fact]
    public async Task Without_a_server_a_name_has_no_instances_until_one_answers()
    {
        await RegisterAsync("orders", "a", 81);
        _zk.Faults.Freeze(_zk.Servers[0]);
        var resolving = ResolveAsync("http://orders");
        await AdvanceUntilAsync(() => Task.FromResult(resolving.IsCompleted));
        Assert.Equal("orders:80", Describe(await resolving));

        _zk.Faults.Heal();
        await AdvanceUntilAsync(async () => Describe(await ResolveAsync("http://orders")) == "http://a:81/");
    }

    [Fact]
    public async Task A_host_registers_and_resolves_once_the_acl_allows_it_and_leaves_when_it_stops()
    {
        await _client.CreateAsync("/services/orders", default, new CreateOptions { Acl = AclEntry.Creator, CreatesParents = true });
        await _app.StartAsync();
        Assert.Equal("orders:80", Describe(await ResolveAsync("http://orders")));

        await _client.SetAclAsync("/services/orders", AclEntry.Open);
        await AdvanceUntilAsync(async () => Describe(await ResolveAsync("http://orders")) == $"{_app.Urls.Single()}/");
        await _app.StopAsync();
        Assert.Empty((await _client.GetChildrenAsync("/services/orders")).Names);
    }

    [Fact]
    public async Task A_host_is_out_of_service_until_all_its_handles_are_disposed_of_also_from_its_start()
    {
        var early = await Presence.LeaveAsync();
        await _app.StartAsync();
        var second = await Presence.LeaveAsync();
        await early.DisposeAsync();
        await early.DisposeAsync();
        Assert.Single((await _client.GetChildrenAsync("/services/orders")).Names);
        Assert.Empty(await Registry.ResolveAsync("orders"));

        await second.DisposeAsync();
        Assert.Single(await Registry.ResolveAsync("orders"));
        await using (await Presence.LeaveAsync())
            Assert.Empty(await Registry.ResolveAsync("orders"));
    }

    [Fact]
    public async Task Leaving_and_stopping_wait_for_the_callers_and_a_cancelled_leave_is_undone()
    {
        _app.Services.GetRequiredService<IOptions<ZooKeeperDiscoveryOptions>>()
            .Value.LeaveDelay = TimeSpan.FromHours(1);
        await _app.StartAsync();
        await UntilListedAsync("orders", true);
        using CancellationTokenSource endOfLeave = new(), endOfStop = new();

        var leaving = Presence.LeaveAsync(endOfLeave.Token).AsTask();
        await UntilListedAsync("orders", false);
        await endOfLeave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaving);
        await UntilListedAsync("orders", true);

        var address = new Uri(_app.Urls.Single());
        await UntilListedAsync("master", true);
        var registrations = Presence.Registrations;
        var stopping = _app.StopAsync(endOfStop.Token);
        await UntilListedAsync("orders", false);

        // A stop that is cancelled before its wait for the callers fails.
        await AdvanceUntilAsync(() => Task.FromResult(Array.TrueForAll(registrations, each => each.HasEnded)));
        using var http = new HttpClient();
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync(address)).StatusCode);
        Assert.False(stopping.IsCompleted);
        await endOfStop.CancelAsync();
        await stopping;
    }

    [Fact]
    public async Task Without_a_server_a_host_cannot_leave()
    {
        await _app.StartAsync();
        await UntilListedAsync("orders", true);
        _zk.Faults.Freeze(_zk.Servers[0]);

        var leaving = Presence.LeaveAsync().AsTask();
        _clock.Advance(TimeSpan.FromMinutes(2));
        Assert.False(leaving.IsCompleted);
        _zk.Faults.Heal();

        await AdvanceUntilAsync(() => Task.FromResult(leaving.IsCompleted));
        await leaving;
        await UntilListedAsync("orders", false);
    }

    [Fact]
    public async Task A_leader_is_listed_only_during_its_term()
    {
        var election = new LeaderElection(_client, "/masters");
        var other = await election.CampaignAsync();
        await _app.StartAsync();
        await AdvanceUntilAsync(async () => (await election.GetCandidatesAsync()).Count == 2);
        Assert.Empty(await Registry.ResolveAsync("master"));

        await other.DisposeAsync();
        await UntilListedAsync("master", true);
        var next = election.CampaignAsync().AsTask();
        await AdvanceUntilAsync(async () => (await election.GetCandidatesAsync()).Count == 2);
        await _client.DeleteAsync((await election.GetLeaderAsync())!.Path);
        await UntilListedAsync("master", false);
        await (await next).DisposeAsync();
        await UntilListedAsync("master", true);
    }

    [Theory]
    [InlineData("""{"metadata":{"instance_status":"OUT_OF_SERVICE"}}""", "none://no-instance.invalid/")]
    [InlineData("""{"metadata":{"instance_status":"DOWN"}}""", "none://no-instance.invalid/")]
    [InlineData("""{"metadata":{"instance_status":"up"}}""", "http://a:81/")]
    [InlineData("""{"metadata":{"instance_status":null}}""", "http://a:81/")]
    [InlineData("""{"metadata":{"instance_status":"\ud800"}}""", "shop:80")]
    [InlineData("""{"metadata":[]}""", "http://a:81/")]
    [InlineData("7", "http://a:81/")]
    public async Task An_instance_of_Spring_gets_requests_unless_its_status_is_not_up(string payload, string found)
    {
        await _client.PutAsync(
            "/services/shop/1", $$"""{"name":"shop","id":"1","address":"a","port":81,"payload":{{payload}} }""");
        Assert.Equal(found, Describe(await ResolveAsync("http://shop")));
    }

    [Fact]
    public void A_host_that_listens_on_all_addresses_registers_one_of_them()
    {
        _app.Urls.Add("http://[::]:80");
        _app.Urls.Add("https://0.0.0.0:443");
        var instance = HostInstance.Describe("orders", _app.Services.GetRequiredService<IServer>(), adjust: null)!;
        Assert.Equal((80, 443), (instance.Port, instance.SslPort));
        Assert.DoesNotContain(IPAddress.Parse(instance.Address!), new[] { IPAddress.Any, IPAddress.IPv6Any });
    }

    [Theory]
    [InlineData("0.0.0.0", "127.0.0.1")]
    [InlineData("[::]", "fd00::7")]
    public void A_host_registers_an_address_of_its_listeners_family(string listener, string registered) =>
        Assert.Equal(registered, HostInstance.Reachable(listener, [IPAddress.Parse("fd00::7"), IPAddress.Loopback]));

    [Fact]
    public async Task A_name_whose_only_instance_is_away_does_not_go_to_DNS_in_a_new_caller()
    {
        await Registry.RegisterAsync(new() { Name = "billing", Address = "a", Port = 81, IsEnabled = false });
        Assert.Equal($"{RegisteredEndpoints.NoInstance}", Describe(await ResolveAsync("http://billing")));
    }

    [Fact]
    public void A_host_without_a_web_server_must_name_its_address()
    {
        Assert.Null(HostInstance.Describe("orders", server: null, adjust: null));
        Assert.Equal("a", HostInstance.Describe("orders", server: null, found => found with { Address = "a", Port = 1 })?.Address);
    }

    [Theory]
    [InlineData("")]
    [InlineData("a/b")]
    [InlineData("orders.shop")]
    public void A_name_that_clients_cannot_resolve_is_refused(string name) =>
        Assert.Throws<ArgumentException>(() => new ServiceCollection().AddZooKeeperServiceInstance(name));

    private Task UntilListedAsync(string name, bool isListed) =>
        AdvanceUntilAsync(async () => Describe(await ResolveAsync($"http://{name}"))
            == $"{(isListed ? new Uri(_app.Urls.Single()) : RegisteredEndpoints.NoInstance)}");

    private Task<ServiceRegistration> RegisterAsync(string name, string address, int port, int? sslPort = null) =>
        new ServiceRegistry(_client, "/services")
            .RegisterAsync(new ServiceInstance { Name = name, Address = address, Port = port, SslPort = sslPort }).AsTask();

    private Task<ServiceEndpointSource> ResolveAsync(string name) =>
        _app.Services.GetRequiredService<ServiceEndpointResolver>().GetEndpointsAsync(name, CancellationToken.None).AsTask();

    // The framework resolves on the thread pool, so the test cannot know when its timers are set.
    private async Task AdvanceUntilAsync(Func<Task<bool>> holds)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!await holds())
        {
            timeout.Token.ThrowIfCancellationRequested();
            _clock.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Yield();
        }
    }

    private static Task ChangeOf(ServiceEndpointSource source)
    {
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        source.ChangeToken.RegisterChangeCallback(_ => changed.SetResult(), null);
        return changed.Task.WaitAsync(TimeSpan.FromMinutes(1));
    }

    private static string Describe(ServiceEndpointSource source) =>
        string.Join(' ', source.Endpoints.Select(endpoint => $"{endpoint}").Order(StringComparer.Ordinal));

    private sealed class Master : ILeaderService
    {
        public Task ExecuteAsync(LockHandle leadership, CancellationToken cancellationToken) =>
            new TaskCompletionSource().Task.WaitAsync(cancellationToken);
    }
}
