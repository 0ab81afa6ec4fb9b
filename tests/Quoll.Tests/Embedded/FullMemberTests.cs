using Quoll.Protocol;
using Quoll.Server.Status;
using Quoll.Tests.Core;
using Quoll.Tests.Core.Zab;

namespace Quoll.Tests.Embedded;

/// <summary>The disk of server 1 is full. Its client holds a lock, and knows no other server.</summary>
public sealed class FullMemberTests
{
    // Three session timeouts.
    private const int LongEnough = 30_000;

    [Fact]
    public void The_lock_passes_on_and_only_the_own_health_check_fails()
    {
        using var ensemble = Start(isEmbedded: true, out var holder);

        var last = Reconnect(ensemble, holder, LongEnough);

        Assert.True(last.IsClosed);
        Assert.Empty(last.Heard);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(ensemble.Client(2), Ask.Create("/lock")));
        Assert.Null(ServerReadiness.WhyNot(ensemble[1].Peer));
        Assert.StartsWith("its disk is full", WhyNotReady(ensemble), StringComparison.Ordinal);
    }

    [Fact]
    public void A_separate_server_keeps_the_session_and_its_reads()
    {
        using var ensemble = Start(isEmbedded: false, out var holder);

        AssertHolds(ensemble, Reconnect(ensemble, holder, LongEnough));
    }

    [Fact]
    public void The_session_and_its_reads_go_on_while_all_disks_are_full()
    {
        using var ensemble = Start(isEmbedded: true, out var holder, others: [2, 3]);

        AssertHolds(ensemble, Reconnect(ensemble, holder, LongEnough));
    }

    [Fact]
    public void The_session_resumes_if_the_other_disks_fill_up_before_it_expires()
    {
        using var ensemble = Start(isEmbedded: true, out var holder);
        Assert.True(Reconnect(ensemble, holder, 500).IsClosed);

        ensemble[2].Do(peer => peer.OnDiskRoom(false));
        ensemble[3].Do(peer => peer.OnDiskRoom(false));

        AssertHolds(ensemble, Reconnect(ensemble, holder, LongEnough));
    }

    [Fact]
    public void The_session_resumes_at_once_if_space_returns_before_it_expires()
    {
        using var ensemble = Start(isEmbedded: true, out var holder);
        Assert.True(Reconnect(ensemble, holder, 500).IsClosed);

        ensemble[1].Do(peer => peer.OnDiskRoom(true));
        var resumed = Reconnect(ensemble, holder, 500);

        AssertHolds(ensemble, resumed);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(resumed, Ask.Delete("/lock")));
    }

    private static SteppedEnsemble Start(bool isEmbedded, out TestClient holder, long[]? others = null)
    {
        var ensemble = KeepingEnsemble.Serves(options => options with { LetsSessionsExpireWhenFull = isEmbedded });
        holder = ensemble.Client(1);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(holder, Ask.Create("/lock", "", CreateMode.Ephemeral)));
        foreach (var server in (others ?? []).Append(1))
            ensemble[server].Do(peer => peer.OnDiskRoom(false));
        Assert.Equal(ErrorCode.SystemError, ensemble.Ask(holder, Ask.Delete("/lock")));
        ensemble.Run(2_500);
        Assert.Equal(others is null, holder.IsClosed);
        return ensemble;
    }

    // Resumes the session twice a second, and returns the last connection.
    private static TestClient Reconnect(SteppedEnsemble ensemble, TestClient holder, int milliseconds)
    {
        var last = holder;
        for (var passed = 0; passed < milliseconds; passed += 500)
        {
            last = ensemble[1].Open();
            last.SendConnect(holder.Timeout, holder.SessionId, holder.Password);
            ensemble.Run(500);
        }

        return last;
    }

    private static void AssertHolds(SteppedEnsemble ensemble, TestClient client)
    {
        Assert.False(client.IsClosed);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(client, Ask.Exists("/lock")));
        Assert.Null(WhyNotReady(ensemble));
    }

    private static string? WhyNotReady(SteppedEnsemble ensemble) =>
        ServerReadiness.WhyNotForOwnClient(ensemble[1].Peer);
}
