using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.LockLine;

/// <summary>
/// Tells the contenders of unknown libraries from a program's other znodes. Both can have names that end in a sequence
/// number, but only a contender is ephemeral. Names of known libraries cost no request.
/// </summary>
internal sealed class ContenderFilter(ZooKeeperClient client, string path)
{
    /// <summary>Removes the children that have an unknown, numbered name and are not ephemeral.</summary>
    /// <exception cref="NoAuthException">The client may not read such a child, which could hold the lock.</exception>
    public async ValueTask<string[]> ApplyAsync(string[] children, CancellationToken cancellation)
    {
        var unknown = Array.FindAll(children, IsUnknown);
        if (unknown is [])
            return children;
        var others = new List<string>();
        var retry = client.RetryInSession(cancellation);
        var reads = retry.RequestShortAsync(unknown, name => IsEphemeralAsync(retry, name));
        await foreach (var (name, isEphemeral) in reads.ConfigureAwait(false))
        {
            if (!isEphemeral)
                others.Add(name);
        }

        return [.. children.Except(others)];
    }

    public static bool IsUnknown(string name) =>
        QueueEntry.TryParse(name, out var entry) && entry.Kind == QueueKind.Unknown;

    private async Task<bool> IsEphemeralAsync(Retry retry, string name)
    {
        var stat = await retry.ExistsAsync($"{path}/{name}").ConfigureAwait(false);
        return stat is { EphemeralOwner: not 0 };
    }
}
