namespace Quoll.Core;

/// <summary>
/// The defaults in which a Quoll server's protocol differs from Apache's. The server's table of keys, the test
/// servers and the simulator all read them here. A plain <see cref="PeerOptions"/> has Apache's protocol instead,
/// because that type is public and programs rely on its defaults.
/// </summary>
internal static class ProtocolDefaults
{
    /// <summary>The default of <c>leaderTimeout</c>, in milliseconds. A lease lasts twice as long.</summary>
    public const int LeaderTimeout = 900;

    /// <summary>The default of <c>keepConnections</c>.</summary>
    public const bool KeepsConnections = true;
}
