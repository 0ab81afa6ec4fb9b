using Quoll.Protocol.Records;

namespace Quoll.Protocol;

/// <summary>
/// The path of a lock or an election, as a recipe creates it: a persistent znode that one transaction creates, and sets
/// to empty three times. Quoll's leader deletes it like a container, but only while its stat shows that signature. Any
/// write, also of the ACL, ends the signature for good. Nothing else is stored, so all servers can follow that leader.
/// </summary>
/// <remarks>
/// A recipe asks the leader by checks for special versions. A leader without the rule answers each with BadVersion.
/// </remarks>
internal static class SignedPath
{
    public const int Version = 3;

    /// <summary>A check for this version succeeds if the znode is signed.</summary>
    public const int IsSigned = -2;

    /// <summary>
    /// A check for this version succeeds if the znode is persistent, which a client's stat does not show.
    /// </summary>
    public const int IsPersistent = int.MinValue + 2;

    /// <summary>A check for this version succeeds if the znode is persistent, and its ACL was never set.</summary>
    public const int HasFirstAcl = int.MinValue + 3;

    /// <summary>The milliseconds after which the leader deletes a signed path that has never had a child.</summary>
    public const int MaxNeverUsed = 60_000;

    public static bool Matches(in StatPersisted stat, int dataLength) =>
        stat is { Version: Version, Aversion: 0, EphemeralOwner: 0, Czxid: not 0 }
        && stat.Mzxid == stat.Czxid && dataLength <= 0;

    public static bool Matches(in Stat stat) => Matches(
        new StatPersisted(stat.Czxid, stat.Mzxid, 0, 0, stat.Version, 0, stat.Aversion, stat.EphemeralOwner, 0),
        stat.DataLength);

    /// <summary>True if a check for this version is one of the questions, and the answer is yes.</summary>
    public static bool Affirms(int question, in StatPersisted stat, int dataLength) => question switch
    {
        // A version that has wrapped around may really be one of these numbers.
        _ when stat.Version < 0 || stat.EphemeralOwner != 0 => false,
        IsSigned => Matches(stat, dataLength),
        IsPersistent => true,
        HasFirstAcl => stat.Aversion == 0,
        _ => false,
    };
}
