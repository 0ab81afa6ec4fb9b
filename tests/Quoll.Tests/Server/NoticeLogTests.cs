using Microsoft.Extensions.Logging;
using Quoll.Core;
using Quoll.Server.Config;
using Quoll.Server.Host;
using Quoll.Tests.Core.Zab;

namespace Quoll.Tests.Server;

public sealed class NoticeLogTests : ILogger
{
    private readonly List<(int Id, LogLevel Level, string Text)> _lines = [];

    [Theory]
    [InlineData(3, "this server (id 3) is no longer the leader: why")]
    [InlineData(1, "lost leader 3: why")]
    public void The_log_says_if_the_lost_leader_is_this_server(long self, string text)
    {
        EndRole(self, EndCause.NoQuorum);

        Assert.Equal((44, LogLevel.Warning, text), Assert.Single(_lines));
    }

    [Fact]
    public void A_handover_is_no_warning_on_the_leader()
    {
        EndRole(3, EndCause.Handover);

        Assert.Equal((450, LogLevel.Information, "leader 3 steps down: why"), Assert.Single(_lines));
    }

    // Server 3 leads, and server 4 observes.
    [Theory]
    [InlineData(1, true)]
    [InlineData(4, true)]
    [InlineData(1, false)]
    [InlineData(4, false)]
    public void A_learner_warns_of_its_closed_connection_unless_it_is_stopping(long server, bool isStopping)
    {
        using var ensemble = KeepingEnsemble.Serves();
        if (isStopping)
            ensemble[server].Do(peer => peer.BeginStop());
        ensemble.Run(10);
        ensemble[server].Notices.Clear();

        ensemble.Part(server);
        ensemble.Run(10);

        var end = Assert.Single(ensemble[server].Notices, notice => notice.Kind == NoticeKind.RoleEnded);
        NoticeLog.Write(this, end, new ServerConfig { Quorum = new() { ServerId = server } });
        Assert.Equal(isStopping ? 0 : 1, _lines.Count(line => line.Level == LogLevel.Warning));
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => _lines.Add((eventId.Id, logLevel, formatter(state, exception)));

    private void EndRole(long self, EndCause cause) => NoticeLog.Write(
        this,
        new Notice(NoticeKind.RoleEnded, 3, 0, "why") { Cause = cause },
        new ServerConfig { Quorum = new() { ServerId = self } });
}
