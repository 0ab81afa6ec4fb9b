using Quoll.Core;
using Quoll.Core.Election;

namespace Quoll.Tests.Core.Zab;

/// <summary>When server 3, the leader, expires sessions with a timeout of ten seconds.</summary>
public sealed class SessionDeadlineTests
{
    // The disks hang, so the session must be renewed before its move is committed.
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_session_that_moves_to_another_server_has_its_full_timeout_again(long server)
    {
        using var ensemble = KeepingEnsemble.Serves();
        var (moving, silent) = (ensemble.Client(1), ensemble.Client(1));
        ensemble.Run(8_000);
        for (var id = 1; id <= 3; id++)
            ensemble.HangDisk(id);

        ensemble[server].Open().SendConnect(10_000, moving.SessionId, moving.Password);
        ensemble.Run(7_000);

        Assert.Equal([silent.SessionId], ExpiredBy(ensemble[3]));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_whose_role_has_ended_expires_no_session(bool hasLeases)
    {
        using var ensemble = KeepingEnsemble.Serves(usual => hasLeases ? usual : usual with { LeaderTimeout = 0 });
        var client = ensemble.Client(1);
        var logged = ensemble[3].Reloaded().LastZxid;

        ensemble.Part(3);
        ensemble.Run(30_000);

        Assert.Equal(ServerState.Looking, ensemble[3].Peer.State);
        Assert.Equal(logged, ensemble[3].Reloaded().LastZxid);
        Assert.Empty(ExpiredBy(ensemble[3]));
        Assert.Equal([client.SessionId], ExpiredBy(ensemble[2]));
    }

    private static IEnumerable<long> ExpiredBy(SteppedServer server) =>
        server.Notices.Where(notice => notice.Kind == NoticeKind.SessionExpired).Select(notice => notice.Id);
}
