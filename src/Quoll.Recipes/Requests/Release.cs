using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Recipes.Requests;

/// <summary>
/// Changes that other clients wait for. They cannot be cancelled, and are retried until the session ends, also while a
/// server refuses changes for now. They never throw: any other refusal is logged as an error, and returned.
/// </summary>
internal static class Release
{
    /// <summary>Deletes a znode whose creation may still be under way, or may fail.</summary>
    public static Task DeleteInSessionAsync(ZooKeeperClient bound, Task<CreateResult> made) =>
        RequestErrors.DropAllAsync(async () =>
            await DeleteInSessionAsync(bound, (await made.ConfigureAwait(false)).Path).ConfigureAwait(false));

    public static Task<ZooKeeperException?> DeleteInSessionAsync(ZooKeeperClient bound, string path) =>
        InSessionAsync(bound, async () => await bound.TryDeleteAsync(path).ConfigureAwait(false));

    public static async Task<ZooKeeperException?> InSessionAsync(ZooKeeperClient bound, Func<ValueTask> change)
    {
        for (var pauses = new RetryPauses(bound); ; await pauses.PauseAsync(default).ConfigureAwait(false))
        {
            try
            {
                await change().ConfigureAwait(false);
                return null;
            }
            catch (ZooKeeperException e) when (e.IsUnanswered() || e.IsRefusedForNow())
            {
                // Try again after the pause.
            }
            catch (ZooKeeperException e)
            {
                // In these cases the znode is gone, or goes with its session.
                if (e.Error is ErrorCode.NoNode or ErrorCode.SessionExpired or ErrorCode.AuthFailed)
                    return null;
                StandardErrorLogger.OrLoggerOf(bound).ReleaseRefused(e.Message);
                return e;
            }
        }
    }
}
