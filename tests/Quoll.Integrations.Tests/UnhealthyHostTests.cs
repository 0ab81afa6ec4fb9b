using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quoll.Recipes;

namespace Quoll.Integrations.Tests;

/// <summary>Health checks decide routing and leadership.</summary>
public sealed class UnhealthyHostTests : WebHosts
{
    private static readonly Uri Orders = new("http://orders");

    [Fact]
    public async Task Callers_skip_an_unhealthy_instance_unless_most_are_unhealthy()
    {
        var (a, b) = (await StartAsync("a", WatchHealth), await StartAsync("b", WatchHealth));
        await UntilHealthyAsync(2);

        a.Health = HealthStatus.Unhealthy;
        await UntilAsync(async () => await CallsAsync() == "b");
        b.Health = HealthStatus.Unhealthy;
        await UntilHealthyAsync(0);
        await UntilAsync(async () => await CallsAsync() == "ab");
        a.Health = HealthStatus.Degraded;

        await UntilAsync(async () => await CallsAsync() == "a");
    }

    [Fact]
    public async Task A_hung_leader_loses_its_term_to_a_standby_and_keeps_its_other_locks()
    {
        var other = await new LeaderElection(Admin, "/masters").CampaignAsync();
        var (a, hang) = (await StartAsync("a", WatchHealth), new TaskCompletionSource());
        a.Work = (_, _) => hang.Task;
        await other.DisposeAsync();
        await UntilLeadsAsync(a);
        var term = a.Presence.GetLeadership("master")!;
        var client = a.App.Services.GetRequiredService<Client.ZooKeeperClient>();
        await using var plain = await new DistributedLock(client, "/plain").AcquireAsync();
        var b = await StartAsync("b", WatchHealth);

        a.Health = HealthStatus.Unhealthy;

        await UntilLeadsAsync(b);
        Assert.True(term.Lost.IsCancellationRequested);
        await Assert.ThrowsAsync<LockLostException>(async () => await term.Fenced.PutAsync("/late", "x"));
        Assert.Equal("b", await Patient.GetStringAsync(new Uri("http://master")));
        await plain.Fenced.PutAsync("/kept", "x");
        hang.SetResult();
    }

    [Fact]
    public async Task An_unhealthy_standby_leaves_the_election_and_leads_if_nobody_else_does()
    {
        // This znode is no candidate.
        await Admin.PutAsync("/masters/report-0000000000", Array.Empty<byte>());
        var other = await new LeaderElection(Admin, "/masters").CampaignAsync();
        var a = await StartAsync("a", WatchHealth);
        await UntilCandidatesAsync(2);

        a.Health = HealthStatus.Unhealthy;
        await UntilCandidatesAsync(1);
        await other.DisposeAsync();

        await UntilLeadsAsync(a);
    }

    [Fact]
    public async Task A_check_that_never_ends_does_not_prevent_the_recovery()
    {
        var a = await StartAsync("a", WatchHealth);
        await UntilHealthyAsync(1);

        a.BeforeCheck = () => new TaskCompletionSource().Task;
        await UntilHealthyAsync(0);
        a.BeforeCheck = () => Task.CompletedTask;

        await UntilHealthyAsync(1);
    }

    [Fact]
    public void A_second_call_and_an_impossible_time_are_refused()
    {
        var checks = new ServiceCollection().AddHealthChecks();

        Assert.Throws<ArgumentOutOfRangeException>(() => checks.StepAsideWhenUnhealthy(after: TimeSpan.Zero));
        checks.StepAsideWhenUnhealthy();
        Assert.Throws<InvalidOperationException>(() => checks.StepAsideWhenUnhealthy("live"));
    }

    private static void WatchHealth(WebApplicationBuilder builder)
    {
        builder.Services.AddHealthChecks().AddCheck<IndexCheck>("index", tags: ["ready"]).StepAsideWhenUnhealthy();
        builder.Services.AddHealthChecks().AddCheck("untagged", () => HealthCheckResult.Unhealthy());
    }

    private Task UntilHealthyAsync(int count) =>
        UntilAsync(async () => (await Registry.ResolveAsync("orders")).Count(each => each.IsHealthy) == count);

    private async Task<string> CallsAsync()
    {
        var answers = new SortedSet<string>(StringComparer.Ordinal);
        for (var call = 0; call < 4; call++)
            answers.Add(await Once.GetStringAsync(Orders));
        return string.Concat(answers);
    }
}
