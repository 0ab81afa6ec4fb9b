using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.Receipts;

/// <summary>
/// An ephemeral znode that no other client changes, and its version. If a transaction also sets this znode at this version, it succeeds at
/// most once, however often it is sent: the first time changes the version.
/// </summary>
/// <param name="Client">Bound to the session that the znode belongs to.</param>
/// <param name="Session">The session that the znode belongs to.</param>
/// <param name="Path">The znode.</param>
/// <param name="Version">The version that the next change expects.</param>
internal readonly record struct Receipt(ZooKeeperClient Client, ZooKeeperSession Session, string Path, int Version)
{
    public Receipt Used() => this with { Version = unchecked(Version + 1) };

    public async ValueTask DeleteAsync() => await Client.RetryInSession().TryDeleteAsync(Path).ConfigureAwait(false);

    /// <summary>
    /// Creates a receipt. If the answer is lost, creates it again: no other client uses this name, so an existing znode is ours.
    /// </summary>
    public static async ValueTask<Receipt> CreateAsync(
        ZooKeeperClient client, ZooKeeperSession session, string path, Func<Retry, ValueTask> makeParent)
    {
        var bound = client.InSession(session);
        var retry = bound.RetryInSession();
        await retry.TryCreateAsync(path, default, CreateMode.Ephemeral, () => makeParent(retry)).ConfigureAwait(false);
        return new Receipt(bound, session, path, 0);
    }
}
