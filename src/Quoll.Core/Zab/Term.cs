using Quoll.Core.Quorum;

namespace Quoll.Core.Zab;

/// <summary>The conditions under which a server serves clients.</summary>
/// <param name="Epoch">The leader's epoch; 0 without a leader.</param>
/// <param name="Lease">Null if the leader grants none.</param>
/// <param name="MovesLoggedSince">
/// The leaders of this epoch and of all later ones, up to the present leader, have logged each resumption of a session.
/// Null if the present leader does not.
/// </param>
internal readonly record struct Term(long Epoch, Lease? Lease, long? MovesLoggedSince)
{
    /// <summary>Null unless this server, the leader and any server between them have ClickHouse's extensions.</summary>
    public MemberFeatures? Features { get; init; }
}
