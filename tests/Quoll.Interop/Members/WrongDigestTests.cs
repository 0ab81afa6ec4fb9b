using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Members;

/// <summary>Apache's leader announces a wrong digest if a create follows at once on a change of its parent's ACL.</summary>
public sealed class WrongDigestTests
{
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
                    [session.AskAsync(Ask.SetAcl("/", -1, AclLine.Open)), session.CreateAsync($"/{++count}", "")]));
                Assert.All(replies, reply => Assert.Equal(ErrorCode.Ok, reply.Error));
                Assert.Equal(ErrorCode.Ok, (await witness.SyncAsync()).Error);
                return !(await follower.AskAsync("mntr")).Contains("zk_digest_mismatches_count\t0", StringComparison.Ordinal);
            });

            // The connection has outlasted the mismatch.
            Assert.Equal(ErrorCode.Ok, (await witness.CreateAsync("/after", "")).Error);
            Assert.Equal(leader, await ensemble.LeaderAsync());
        });
    }
}
