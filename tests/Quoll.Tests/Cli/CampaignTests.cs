using System.Collections.Concurrent;
using Quoll.Cli;
using Quoll.Client;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Cli;

/// <summary>The errors that <c>elect</c> waits out, and those that end it.</summary>
public sealed class CampaignTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private readonly ConcurrentQueue<string> _reports = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_outage_is_reported_once_a_minute_and_the_candidate_leads_after_it()
    {
        var clock = new TestClock();
        await using var zk = await Ensembles.StartAsync(new() { TimeProvider = clock });
        await using var client = zk.CreateClient(
            options => options with { SessionTimeout = Timeout, RequestTimeout = Timeout });
        await client.GetSessionAsync(Token);
        await zk.Servers[0].CrashAsync();

        var campaign = RunCommands.CampaignAsync(client, "/job", _reports.Enqueue, Token);
        clock.Advance(TimeSpan.FromMinutes(3));

        Assert.Equal(3, _reports.Count);
        Assert.All(_reports, report => Assert.Contains("Check the addresses", report, StringComparison.Ordinal));
        await zk.Servers[0].StartAsync();
        clock.Advance(TimeSpan.FromSeconds(30));
        await using var leadership = await campaign.WaitAsync(TimeSpan.FromMinutes(1), Token);
        Assert.False(leadership.IsLost);
    }

    [Fact]
    public async Task A_missing_permission_ends_the_campaign()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient();
        await client.CreateAsync("/job", cancellationToken: Token);
        await client.SetAclAsync("/job", AclEntry.ReadOnly, cancellationToken: Token);

        await Assert.ThrowsAsync<NoAuthException>(
            () => RunCommands.CampaignAsync(client, "/job", _reports.Enqueue, Token));
    }
}
