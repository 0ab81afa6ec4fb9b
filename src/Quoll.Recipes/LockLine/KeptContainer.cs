using Quoll.Client;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.LockLine;

/// <summary>
/// A lock's path that may be a container: its creator had a leader that deletes no <see cref="SignedPath"/>, or was an
/// older client. If a program stores data there, a persistent child keeps the server from deleting it. A stat hides
/// the kind of a znode, so the creator sets its container once within the create's transaction.
/// </summary>
internal sealed class KeptContainer(ZooKeeperClient bound, string path, int versionAtJoin)
{
    public const string Child = "keep";
    private const int Untouched = 1;

    /// <summary>
    /// Null until <see cref="Keep"/>. The result is false if the path is persistent, and needs no child.
    /// </summary>
    public Task<bool>? Keeping { get; private set; }

    /// <summary>True for a container as a recipe creates it, or as it is after its data was cleared.</summary>
    public static bool MayBe(in Stat stat) =>
        stat.DataLength == 0 && (stat.Version > Untouched || (stat.Version == Untouched && stat.Mzxid == stat.Czxid));

    /// <summary>Creates a container unless it exists. Without the permission <c>w</c>, it is a plain one.</summary>
    public static async ValueTask CreateAsync(Retry retry, string path)
    {
        var marked = new Transaction().Create(path, default, Creation.OwnContainer)
            .Set(path, ReadOnlyMemory<byte>.Empty);
        try
        {
            await retry.RunAsync(token => retry.Client.CommitAsync(marked, token)).ConfigureAwait(false);
        }
        catch (TransactionFailedException e) when (e.Error != ErrorCode.NoNode)
        {
            if (e.Error != ErrorCode.NodeExists)
                await retry.TryCreateAsync(path, default, Creation.OwnContainer).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// For a write that follows at once. If the path is nearly certainly a container, the server gets the child first.
    /// </summary>
    public void Keep()
    {
        Keeping ??= KeepAsync(asksFirst: versionAtJoin != Untouched);
        Keeping.Abandon();
    }

    /// <summary>
    /// For a contender that leaves a path that was written to. If the data was cleared again, the last contender
    /// deletes the container, so that the next one gets a new one.
    /// </summary>
    public async ValueTask SettleAsync(string own, Stat stat)
    {
        if (stat.DataLength > 0)
        {
            await KeepAsync(asksFirst: true).ConfigureAwait(false);
            return;
        }

        var hasChild = Keeping is not null && await Keeping.ConfigureAwait(false);
        var all = hasChild ? new Transaction().Delete($"{path}/{Child}", 0) : new Transaction();

        // At a later version, the path may be the program's own.
        if (versionAtJoin == Untouched && !await IsPersistentAsync().ConfigureAwait(false))
            await bound.CommitAsync(all.Delete(own).Delete(path, stat.Version)).ConfigureAwait(false);
        else if (hasChild)
            await bound.CommitAsync(all.Check(path, stat.Version)).ConfigureAwait(false);
    }

    // The stat of a program's own path can look alike. Only a leader with the rule says which it is.
    private async ValueTask<bool> IsPersistentAsync()
    {
        try
        {
            if (LinePath.LeaderLacksRule(bound))
                return false;
            var question = new Transaction().Check(path, SignedPath.IsPersistent);
            await bound.RetryInSession().RunAsync(token => bound.CommitAsync(question, token)).ConfigureAwait(false);
            return true;
        }
        catch (TransactionFailedException)
        {
            return false;
        }
    }

    private async Task<bool> KeepAsync(bool asksFirst)
    {
        if (asksFirst && await IsPersistentAsync().ConfigureAwait(false))
            return false;
        try
        {
            var (retry, child) = (bound.RetryInSession(), $"{path}/{Child}");
            var isNew = await retry.TryCreateAsync(child, default, default).ConfigureAwait(false) is not null;
            if (isNew && !asksFirst && await IsPersistentAsync().ConfigureAwait(false))
            {
                await retry.TryDeleteAsync(child).ConfigureAwait(false);
                return false;
            }
        }
        catch (ZooKeeperException e) when (e is not SessionExpiredException)
        {
            StandardErrorLogger.OrLoggerOf(bound).DataNotKept(path, e.Message);
        }

        return true;
    }
}
