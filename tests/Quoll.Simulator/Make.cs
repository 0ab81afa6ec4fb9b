namespace Quoll.Simulator;

/// <summary>The kind of server that a simulated one imitates for a whole run (see <see cref="OtherMakes"/>).</summary>
internal enum Make
{
    Quoll,

    /// <summary>Quoll with <c>leaderTimeout=0</c>. It grants no leases as a leader, but takes them.</summary>
    NoLeaderTimeout,

    /// <summary>Version 0.2.1000, which has leases, but no second connection for them.</summary>
    OneConnection,

    /// <summary>Apache's server, which neither grants nor takes leases.</summary>
    Apache,
}
