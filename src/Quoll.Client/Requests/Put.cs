using Quoll.Protocol;

namespace Quoll.Client.Requests;

/// <summary>Sets a znode, or creates it if it is missing.</summary>
internal static class Put
{
    private const int MaxAttempts = 10;

    /// <summary>
    /// The set comes first, because a create needs a permission on the parent even if the znode exists. A write whose
    /// reply was lost is never repeated, because that could overwrite a later writer.
    /// </summary>
    public static async ValueTask<T> RunAsync<T>(Func<ValueTask<T>> set, Func<ValueTask<T>> create)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await set().ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (e.Error == ErrorCode.NoNode)
            {
                // The znode has to be created.
            }

            try
            {
                return await create().ConfigureAwait(false);
            }
            catch (ZooKeeperException e)
                when (e.Error is ErrorCode.NodeExists or ErrorCode.NoNode && attempt < MaxAttempts)
            {
                // Another client has created it meanwhile, or has deleted a parent.
            }
        }
    }
}
