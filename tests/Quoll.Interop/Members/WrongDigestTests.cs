using Quoll.Interop.Crash;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Members;

/// <summary>Apache's leader announces a wrong digest if a create follows at once on a change of its parent's ACL.</summary>
public sealed class WrongDigestTests
{
    private const int SetAcl = 7;

    [Theory]
    [EachServer]
    public async Task Followers_keep_a_leader_that_announces_a_wrong_digest(ServerKind kind)
    {
        await using var ensemble = await EnsembleRun.StartAsync(new EnsemblePlan(kind, kind, ServerKind.Apache) { Leader = 3 });
        await ensemble.ExplainAsync(async () =>
        {
            var (follower, leader) = (ensemble.Servers[0], ensemble.Servers[2]);
            await ensemble.MakeLeadAsync(leader);
            using var witness = await RawSession.OpenAsync(follower.EndPoint);
            using var session = await RawSession.OpenAsync(leader.EndPoint);
            var count = 0;
            await Deadline.UntilAsync(TimeSpan.FromSeconds(60), "the follower counts a mismatch", async () =>
            {
                var replies = await Task.WhenAll(Enumerable.Range(0, 10).SelectMany<int, Task<Reply>>(_ =>
                    [session.AskAsync(SetAcl, body => body.String("/").OpenAcl().Int(-1)), session.CreateAsync($"/{++count}", "")]));
                Assert.All(replies, reply => Assert.Equal(0, reply.Error));
                Assert.Equal(0, (await witness.SyncAsync()).Error);
                return !(await follower.AskAsync("mntr")).Contains("zk_digest_mismatches_count\t0", StringComparison.Ordinal);
            });

            // The connection has outlasted the mismatch.
            Assert.Equal(0, (await witness.CreateAsync("/after", "")).Error);
            Assert.Equal(leader, await ensemble.LeaderAsync());
        });
    }
}
