namespace Quoll.Interop.Servers;

/// <summary>
/// The timeouts of the servers in tests. They are long, unless a failure or the load is the subject of the test.
/// </summary>
internal static class Timeouts
{
    /// <summary>The <c>leaderTimeout</c> of <see cref="Patient"/>, in milliseconds.</summary>
    public const int PatientLeaderTimeout = 5000;

    /// <summary>The session timeout of a client that is not meant to expire.</summary>
    public static readonly TimeSpan Session = TimeSpan.FromMilliseconds(RawClient.LongSessionMs);

    /// <summary>Without this line, a server grants at most 20 ticks.</summary>
    public static readonly string LongSessions = $"maxSessionTimeout={RawClient.LongSessionMs}";

    /// <summary>A short tick, so that a client can get a session of one second.</summary>
    public const string Tick = "tickTime=500";

    /// <summary>
    /// A slow machine causes no election. A lease lasts 10 s, and no session expires for that long after an election
    /// or the loss of a server. <c>initLimit</c> is not longer, because a server that reaches it only tries again.
    /// </summary>
    public static readonly string[] Patient =
        [Tick, "initLimit=20", "syncLimit=60", $"leaderTimeout={PatientLeaderTimeout}", LongSessions];

    /// <summary>
    /// For tests of load, of a silent leader, or of a session that expires. Servers notice each other's silence as
    /// soon as with <see cref="Shipped"/>.
    /// </summary>
    public static readonly string[] Failover = [Tick, "initLimit=20", "syncLimit=20", LongSessions];

    /// <summary>For tests that wait until <c>syncLimit</c> has passed, which takes 2 s.</summary>
    public static readonly string[] Quick = ["tickTime=400", "initLimit=20", "syncLimit=5", LongSessions];

    /// <summary>The lines of the packaged <c>zoo.cfg</c>. All other timeouts have their defaults.</summary>
    public static readonly string[] Shipped = ["tickTime=2000", "initLimit=10", "syncLimit=5"];
}
