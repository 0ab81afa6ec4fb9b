namespace Quoll.Client;

/// <summary>A change to the servers of an ensemble, for <see cref="ZooKeeperClient.ReconfigureAsync"/>: either servers to add and remove,
/// or the complete list. A server has the format of the configuration file: <c>server.4=zk4:2888:3888:participant;2181</c>.</summary>
public sealed record Reconfiguration
{
    /// <summary>Servers to add. If a server with this number exists, the new line replaces its old one.</summary>
    public IReadOnlyList<string> Joining { get; init; } = [];

    /// <summary>The numbers of the servers to remove.</summary>
    public IReadOnlyList<long> Leaving { get; init; } = [];

    /// <summary>
    /// The complete ensemble configuration, in place of <see cref="Joining"/> and <see cref="Leaving"/>.
    /// </summary>
    public IReadOnlyList<string> Members { get; init; } = [];

    /// <summary>The version that the current configuration must have, as in the <c>version</c> line of its znode; -1 for any.</summary>
    public long Version { get; init; } = -1;

    internal void Validate()
    {
        if (Members.Count > 0 == (Joining.Count + Leaving.Count > 0))
            throw new ArgumentException(
                "A reconfiguration must be either incremental (set Joining, Leaving or both) or complete (set only "
                + "Members).");
    }
}
