using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Quoll.Recipes;

namespace Quoll.Integrations.Tests;

/// <summary>A call for a name reaches only a host that serves under that name.</summary>
public sealed class NamedCallTests : WebHosts
{
    private static readonly Uri Leader = new("http://master");

    [Fact]
    public async Task A_host_that_leaves_service_hands_over_and_stands_again_after_its_return()
    {
        var a = await StartAsync("a");
        await UntilLeadsAsync(a);
        var b = await StartAsync("b");
        var term = a.Presence.GetLeadership("Master")!;

        await using (await a.Presence.LeaveAsync())
        {
            Assert.Equal("b", await Patient.GetStringAsync(Leader));
            await UntilCandidatesAsync(1);
            Assert.False(a.Presence.IsInService);
            Assert.Null(a.Presence.GetLeadership("master"));
            Assert.True(b.Presence.GetLeadership("master")!.FencingToken > term.FencingToken);
        }

        Assert.True(a.Presence.IsInService);
        await UntilCandidatesAsync(2);
    }

    [Fact]
    public async Task A_leader_that_leaves_service_itself_keeps_its_term()
    {
        var other = await new LeaderElection(Admin, "/masters").CampaignAsync();
        var a = await StartAsync("a");
        var returned = new TaskCompletionSource<LockHandle>();
        a.Work = async (leadership, lost) =>
        {
            await (await a.Presence.LeaveAsync(lost)).DisposeAsync();
            returned.SetResult(leadership);
            await new TaskCompletionSource().Task.WaitAsync(lost);
        };

        await other.DisposeAsync();

        Assert.Same(await returned.Task.WaitAsync(TimeSpan.FromMinutes(1)), a.Presence.GetLeadership("master"));
    }

    [Fact]
    public async Task Two_leaders_on_one_host_that_leave_service_do_not_end_each_others_terms()
    {
        var first = await new LeaderElection(Admin, "/masters").CampaignAsync();
        var second = await new LeaderElection(Admin, "/seconds").CampaignAsync();
        var a = await StartAsync("a", host => host.Services.AddZooKeeperLeaderService<Master>("second", "/seconds"));
        var loads = 0;
        a.Work = async (_, lost) =>
        {
            await (await a.Presence.LeaveAsync(lost)).DisposeAsync();
            Interlocked.Increment(ref loads);
            await new TaskCompletionSource().Task.WaitAsync(lost);
        };
        await first.DisposeAsync();
        await UntilAsync(() => Task.FromResult(Volatile.Read(ref loads) == 1));
        var term = a.Presence.GetLeadership("master");

        await second.DisposeAsync();

        await UntilAsync(() => Task.FromResult(Volatile.Read(ref loads) > 1));
        Assert.Same(term, a.Presence.GetLeadership("master"));
    }

    [Fact]
    public async Task A_standby_at_the_address_of_a_dead_leader_refuses_and_the_recipe_waits_for_a_leader()
    {
        var dead = await new LeaderElection(Admin, "/masters").CampaignAsync();
        var a = await StartAsync("a");
        await using var stale = await ListAsync("master", a);

        using var refusal = await Once.PostAsync(Leader, null);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refusal.StatusCode);
        Assert.Equal(["master"], refusal.Headers.GetValues("Quoll-Refused"));
        Assert.Equal("a", await Once.GetStringAsync(a.Address));
        var waiting = Patient.PostAsync(Leader, null);
        await dead.DisposeAsync();

        Assert.Equal("a", await (await waiting).Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task The_recipe_repeats_any_call_whose_connection_has_timed_out()
    {
        var a = await StartAsync("a");
        var attempts = 0;
        var services = new ServiceCollection().AddSingleton<IConfiguration>(new ConfigurationBuilder().Build());
        var http = services.AddServiceDiscovery().AddHttpClient("");
        http.AddFailover(TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(90));
        http.UseSocketsHttpHandler((handler, _) =>
        {
            handler.ConnectTimeout = TimeSpan.FromSeconds(1);
            handler.ConnectCallback = async (context, timeout) =>
            {
                if (Interlocked.Increment(ref attempts) == 1)
                    await new TaskCompletionSource().Task.WaitAsync(timeout);
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(context.DnsEndPoint, timeout);
                return new NetworkStream(socket, ownsSocket: true);
            };
        });
        await using var caller = services.BuildServiceProvider();

        using var answer = await caller.GetRequiredService<HttpClient>().PostAsync(a.Address, null);

        Assert.Equal("a", await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task An_absent_host_refuses_its_own_names_only()
    {
        var a = await StartAsync("a");
        await using var absence = await a.Presence.LeaveAsync();
        await using var stale = await ListAsync("orders", a);
        await using var byHand = await ListAsync("billing", a);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await Once.GetAsync(new Uri("http://orders"))).StatusCode);
        Assert.Equal("a", await Once.GetStringAsync(new Uri("http://billing")));
    }

    [Fact]
    public async Task A_leader_can_redirect_a_call_to_a_standby()
    {
        await UntilLeadsAsync(await StartAsync("a"));
        var b = await StartAsync("b");

        Assert.Equal("b", await Once.GetStringAsync(new Uri($"http://master/?redirect={b.Address}")));
    }

    [Fact]
    public async Task A_leader_that_is_cut_off_answers_until_it_learns_of_the_end_of_its_term()
    {
        var a = await StartAsync("a");
        await UntilLeadsAsync(a);
        Assert.Equal("a", await Once.GetStringAsync(Leader));

        await Zk.Servers[0].CrashAsync();
        await UntilAsync(() => Task.FromResult(a.Presence.GetLeadership("master") is null));

        Assert.Equal("a", await Once.GetStringAsync(Leader));
    }

    [Fact]
    public async Task A_name_that_has_lost_its_last_instance_does_not_go_to_DNS()
    {
        var registration = await ListAsync("billing", await StartAsync("a"));
        var billing = new Uri("http://billing");
        Assert.Equal("a", await Once.GetStringAsync(billing));

        await registration.DisposeAsync();

        Exception? failure = null;
        await UntilAsync(async () => (failure = await Record.ExceptionAsync(() => Once.GetAsync(billing))) is not null);
        Assert.Equal("The service 'billing' has no instance now.", failure!.Message);
        Assert.IsType<SocketException>(failure.InnerException);
    }

    private Task<ServiceRegistration> ListAsync(string name, WebHost host) => Registry
        .RegisterAsync(new ServiceInstance { Name = name, Address = "127.0.0.1", Port = host.Address.Port }).AsTask();
}
