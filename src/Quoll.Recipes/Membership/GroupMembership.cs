using System.Runtime.CompilerServices;
using System.Text;
using Quoll.Client;
using Quoll.Recipes.Membership;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes;

/// <summary>Group membership. Each member has an ephemeral znode below the group's path, for as long as its session lives.</summary>
/// <remarks>
/// The znode's name is the member's id, as in Curator's <c>GroupMember</c>. kazoo's <c>ShallowParty</c> reads such members too, if the id
/// has no dash. With <see cref="NameStyle.Kazoo"/>, members join as those of kazoo's <c>Party</c>. Members of both styles are read. A
/// listed member's session had not ended when the server last checked; nothing more is certain.
/// </remarks>
public sealed class GroupMembership
{
    private static readonly TreeCacheOptions Members = new() { MaxDepth = 1 };
    private readonly ZooKeeperClient _client;
    private readonly NameStyle _style;

    /// <param name="client">The client whose sessions own the members that join here.</param>
    /// <param name="path">The group's path; the same for all.
    /// The recipe owns this znode: if the recipe creates it, the server deletes it after
    /// its last use, with any data and ACL. Missing ancestors are created as persistent znodes, unless
    /// <see cref="ZooKeeperClientOptions.ContainersBelow"/> covers them.</param>
    /// <param name="style">The style of the znodes' names, for other clients in the same group.</param>
    public GroupMembership(ZooKeeperClient client, string path, NameStyle style = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ZnodePaths.Validate(path);
        (_client, Path, _style) = (client, path, style);
    }

    /// <summary>The group's path.</summary>
    public string Path { get; }

    /// <summary>Joins the group. The member stays in it, over ended sessions, until the result is disposed of.</summary>
    /// <param name="id">The member's id. If another session owns the znode of that name, the call waits until the znode is gone. The znode
    /// of a dead process goes with its session.</param>
    /// <param name="payload">Data that other members can read. <see cref="EphemeralRegistration.UpdateAsync"/> changes it. kazoo's members
    /// have none.</param>
    /// <param name="cancellationToken">Cancels the wait. Then the member has not joined.</param>
    /// <exception cref="ZooKeeperException">The server refuses the member.</exception>
    public async ValueTask<EphemeralRegistration> JoinAsync(
        string id, ReadOnlyMemory<byte> payload = default, CancellationToken cancellationToken = default)
    {
        ZnodePaths.ValidateName(id);
        var isKazoo = _style == NameStyle.Kazoo;
        if (isKazoo && payload.Length > 0)
            throw new ArgumentException("A member with NameStyle.Kazoo cannot have a payload.", nameof(payload));
        var path = ZnodePaths.Join(Path, MemberNames.NewName(_style, id));
        var membership = EphemeralRegistration.InContainer(
            _client, path, isKazoo ? Encoding.UTF8.GetBytes(id) : payload);
        return await Background.WhenReadyAsync(membership, membership.WhenRegisteredAsync(cancellationToken)).ConfigureAwait(false);
    }

    /// <summary>Returns the members, ordered by id. This costs a list, and one or two requests for each.</summary>
    /// <exception cref="RequestTimeoutException">The client has had no session for its request timeout.</exception>
    public async ValueTask<IReadOnlyList<GroupMember>> GetMembersAsync(CancellationToken cancellationToken = default)
    {
        var read = await _client.RetryUntilTimeout(cancellationToken).ReadChildrenAsync(Path).ConfigureAwait(false);
        return Sorted(read.Select(child => MemberNames.Read(child.Path, child.Znode.Data, child.Znode.Stat)));
    }

    /// <summary>
    /// Returns the members, ordered by id, when they are first known and again after each change. A slow reader receives only the latest.
    /// While no server is connected, the stream returns nothing; see <see cref="ZooKeeperClient.State"/>.
    /// </summary>
    public async IAsyncEnumerable<IReadOnlyList<GroupMember>> ObserveAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var cache = new TreeCache(_client, Path, Members);
        await using var ending = cache.ConfigureAwait(false);
        await foreach (var snapshot in cache.ObserveSnapshotsAsync(cancellationToken).ConfigureAwait(false))
            yield return Sorted(snapshot.Root?.Children.Values.Select(MemberNames.Read) ?? []);
    }

    private static List<GroupMember> Sorted(IEnumerable<GroupMember> members) =>
        [.. members.OrderBy(member => member.Id, StringComparer.Ordinal).ThenBy(member => member.Path, StringComparer.Ordinal)];
}
