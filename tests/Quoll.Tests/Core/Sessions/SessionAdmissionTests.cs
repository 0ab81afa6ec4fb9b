using Quoll.Core;
using Quoll.Core.Sessions;

namespace Quoll.Tests.Core.Sessions;

public sealed class SessionAdmissionTests
{
    [Fact]
    public void Tokens_are_used_up_and_filled_again()
    {
        var admission = new SessionAdmission(new AdmissionOptions { Tokens = 2, FillTime = 100, FillCount = 1 });

        Assert.Equal([true, true, false], Enumerable.Range(0, 3).Select(_ => Begins(admission, at: 1000)));
        Assert.Equal([false, true, false], [Begins(admission, 1099), Begins(admission, 1100), Begins(admission, 1150)]);
    }

    [Fact]
    public void The_last_quarter_of_the_tokens_is_for_resumed_sessions()
    {
        var admission = new SessionAdmission(new AdmissionOptions { Tokens = 4, FillTime = 1000 });

        Assert.Equal([true, true, true, false], Enumerable.Range(0, 4).Select(_ => Begins(admission, 1000)));
        Assert.True(admission.Admits(new Instant(1000), isNew: false, isLocal: false));
        Assert.False(admission.Admits(new Instant(1000), isNew: false, isLocal: false));
    }

    [Fact]
    public void With_weights_the_tokens_count_new_sessions_and_others_cost_less()
    {
        var admission = new SessionAdmission(new AdmissionOptions { Tokens = 4, FillTime = 1000, IsWeighted = true });

        // Of 12 tokens, 3 are for resumed sessions.
        Assert.Equal([true, true, true, false], Enumerable.Range(0, 4).Select(_ => Begins(admission, 1000)));
        Assert.False(admission.Admits(new Instant(1000), isNew: true, isLocal: true));
        Assert.True(admission.Admits(new Instant(1000), isNew: false, isLocal: false));
        Assert.False(admission.Admits(new Instant(1000), isNew: false, isLocal: false));

        // Two more of 3 tokens each.
        Assert.Equal([true, false], Enumerable.Range(0, 2).Select(_ => Begins(admission, 3000)));
    }

    [Fact]
    public void A_client_without_a_token_is_disconnected()
    {
        var driver = new PeerDriver(new PeerOptions { Admission = new AdmissionOptions { Tokens = 1, FillTime = 1000 } });
        var first = driver.Connect();
        var second = driver.Open();
        second.SendConnect();

        Assert.True(second.IsClosed);
        Assert.Contains(
            new Notice(NoticeKind.SessionRefused, 0, 1, "127.0.0.1") { Reason = CloseReason.Throttled },
            driver.Notices);
        first.Do(Ask.GetData("/"));
    }

    private static bool Begins(SessionAdmission admission, long at) => admission.Admits(new Instant(at), isNew: true, isLocal: false);
}
