using Microsoft.Extensions.Logging;
using Quoll.Core.Quorum;
using Quoll.Server.Config;
using Quoll.Server.Host;

namespace Quoll.Tests.Server;

public sealed class SavedMembersTests
{
    [Theory]
    [InlineData("100000001", 1)]
    [InlineData("300000001", 0)]
    public void The_log_calls_the_configured_members_unused_only_if_they_are_older(string version, int warnings)
    {
        const string First = "server.1=zk1:2888:3888\n";
        var configured = EnsembleConfig.Parse($"{First}server.3=zk3:2888:3888\nversion={version}");
        var quorum = new ServerConfig().Quorum with { ServerId = 1, ReconfigEnabled = true, Ensemble = configured };
        using var log = new CountingLog();
        using var loggers = new LoggerFactory([log]);

        new ServerContext(new ServerConfig { Quorum = quorum }, loggers).OnMembersRead(
            EnsembleConfig.Parse($"{First}server.2=zk2:2888:3888\nversion=200000001")!, "quoll.members");

        Assert.Equal(warnings, log.Count);
    }

    private sealed class CountingLog : ILoggerProvider, ILogger
    {
        public int Count { get; private set; }

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => Count++;

        public void Dispose()
        {
        }
    }
}
