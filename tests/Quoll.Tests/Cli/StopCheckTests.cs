using System.Text.Json;
using Quoll.Cli.Members;
using Quoll.Core.Quorum;
using Quoll.Tools.Findings;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Cli;

/// <summary>The last voter leads. "1-2" is a broken link, and "1-full" is a full disk.</summary>
public sealed class StopCheckTests
{
    [Theory]
    [InlineData(3, "", "1 2 3", "can lose one more")]
    [InlineData(3, "1-full", "1", "zk1 has a full disk")]
    [InlineData(3, "3-full", "3", "zk3 has a full disk")]
    [InlineData(3, "1-2", "1 2", "If one more voter fails")]
    [InlineData(5, "1-full", "1 2 3 4 5", "zk1 has a full disk")]
    [InlineData(5, "1-2", "1 2 3 4 5", "can lose one more")]
    [InlineData(5, "1-4 2-4 3-4", "1 2 3 4 5", "can lose one more")]
    [InlineData(5, "1-4 2-4", "1 2 3 4 5", "If one more voter fails")]
    [InlineData(5, "1-3 1-4 2-3 2-4", "1 2 3 4", "If one more voter fails")]
    [InlineData(5, "1-full 2-3 2-4", "1 2 3 4", "zk1 has a full disk")]
    public void A_server_can_stop_if_the_others_keep_a_leader_or_can_elect_one(
        int voters, string faults, string canStop, string headline)
    {
        var servers = Survey(voters, faults);

        Assert.Equal(canStop, string.Join(' ', Enumerable.Range(1, voters).Where(id => Check(id, servers).CanStop)));
        Assert.Contains(headline, StateOf(servers).Headline.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, "")]
    [InlineData(3, "1-full")]
    [InlineData(3, "1-2")]
    [InlineData(5, "1-full 2-full")]
    [InlineData(5, "1-3 1-4 2-3 2-4")]
    [InlineData(5, "1-full 2-3 2-4")]
    public void Replace_restarts_exactly_the_servers_that_can_stop(int voters, string faults)
    {
        var servers = Survey(voters, faults);
        var members = servers.ToDictionary(server => server.Id!.Value);

        Assert.All(members.Keys, id => Assert.Equal(
            Check(id, servers).CanStop,
            EnsembleCheck.FaultOfOthers(servers[0].Ensemble!, members, $"zk{id}") is null));
    }

    [Theory]
    [InlineData("", "1 2 3")]
    [InlineData("1-full", "1")]
    [InlineData("1-2", "1 2")]
    [InlineData("1-full 2-full", "1 2 3")]
    [InlineData("1-full 2-full 3-full", "1 2 3")]
    public void Reconfig_refuses_only_to_lose_a_healthy_quorum(string faults, string removable)
    {
        var servers = Survey(3, faults);
        var before = servers[0].Ensemble!;

        Assert.Equal(removable, string.Join(' ', before.Voters.Where(id => Removal(id).Obstacle is null)));

        MemberPlan Removal(long id) =>
            new(before, new EnsembleConfig(before.Members.Values.Where(other => other.Id != id)), new HashSet<long>())
            {
                Links = SurveyedServer.LinksOf(servers),
                Unhealthy = servers.Where(server => server.Fault is not null)
                    .ToDictionary(server => server.Id!.Value, server => server.Fault!),
            };
    }

    [Fact]
    public void With_all_disks_full_the_status_does_not_deny_the_quorum() =>
        Assert.Equal(Weight.Warning, StateOf(Survey(3, "1-full 2-full 3-full")).Headline.Weight);

    [Fact]
    public void A_broken_link_is_named_and_is_only_a_warning()
    {
        var servers = Survey(3, "1-2");

        Assert.Equal("server 1 cannot reach server 2", Assert.Single(Check(3, servers).Problems));
        Assert.Empty(Check(1, servers).Problems);
        Assert.Equal("zk3 reports that server 1 cannot reach server 2.", Assert.Single(StateOf(servers).Notes));
        Assert.Equal(Weight.Warning, Assert.Single(StateOf(servers).Findings).Finding.Weight);
    }

    private static EnsembleState StateOf(SurveyedServer[] servers) => new(servers, ensemble: servers[0].Ensemble);

    private static StopCheck Check(long id, SurveyedServer[] servers) => StopCheck.Of(
        id, servers[0].Ensemble!, servers.ToDictionary(server => server.Id!.Value),
        new Dictionary<string, string>());

    private static SurveyedServer[] Survey(int voters, string faults)
    {
        var (ids, named) = (Enumerable.Range(1, voters).ToList(), faults.Split(' '));
        var config = EnsembleConfig.Parse(string.Join('\n', ids.Select(id => $"server.{id}=zk{id}:2888:3888")));
        BrokenLink[] broken =
            [.. from a in ids from b in ids where named.Contains($"{a}-{b}") select new BrokenLink(a, b)];
        return [.. ids.Select(Server)];

        SurveyedServer Server(int id)
        {
            var (mode, disk) = (id == voters ? "leader" : "follower", named.Contains($"{id}-full") ? "Disk: full" : "");
            var asked = SurveyedServer.Parse($"zk{id}", $"Zxid: 0x100000001\nMode: {mode}\n{disk}");
            var report = new MemberReport(id, $"{config}", null, id == voters ? broken : [], null);
            var json = JsonSerializer.Serialize(report, SurveyJson.Default.MemberReport);
            return asked.With(JsonSerializer.Deserialize(json, SurveyJson.Default.MemberReport));
        }
    }
}
