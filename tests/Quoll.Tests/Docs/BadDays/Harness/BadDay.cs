namespace Quoll.Tests.Docs.BadDays;

/// <summary>The faults that each long-running example of the manual must survive, or that its page must name.</summary>
public enum BadDay
{
    /// <summary>The example starts three minutes before the server.</summary>
    EarlyStart,

    /// <summary>The server expires the example's sessions during the work.</summary>
    Expiry,

    /// <summary>The server is down for three minutes during the work, so the client gives its session up.</summary>
    Outage,

    /// <summary>The example's own work throws three times. An example without such work has a good day.</summary>
    FailingWork,

    /// <summary>All znodes are deleted during the work.</summary>
    DeletedPath,

    /// <summary>The program is stopped during the work.</summary>
    Stop,

    /// <summary>The program is stopped before any server has answered.</summary>
    StopWithoutServers,
}
