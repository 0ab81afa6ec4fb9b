using System.Runtime.CompilerServices;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.LockLine;

/// <summary>
/// The path of a lock or an election, which a server deletes after its last use: a <see cref="SignedPath"/>, or else a
/// <see cref="KeptContainer"/>. An object stands for one contender's stay there.
/// </summary>
internal sealed class LinePath
{
    private const int MaxAttempts = 10;

    /// <summary>
    /// For each connection, the epoch of a leader without the rule. A connection may outlast an election.
    /// </summary>
    private static readonly ConditionalWeakTable<StateChange, StrongBox<long>> Refusals = [];

    private readonly ZooKeeperClient _bound;
    private readonly int _versionAtJoin;

    private LinePath(ZooKeeperClient bound, string path, int version, KeptContainer? container) =>
        (_bound, Path, _versionAtJoin, Container) = (bound, path, version, container);

    public string Path { get; }

    /// <summary>Null if the path was signed.</summary>
    public KeptContainer? Container { get; }

    /// <summary>Null if the stat shows a path that no recipe has to look after.</summary>
    public static LinePath? Of(ZooKeeperClient bound, string path, in Stat stat) =>
        SignedPath.Matches(stat with { Aversion = 0 }) ? new(bound, path, stat.Version, null)
        : KeptContainer.MayBe(stat) ? new(bound, path, stat.Version, new(bound, path, stat.Version))
        : null;

    public static bool LeaderLacksRule(ZooKeeperClient client) =>
        Refusals.TryGetValue(client.State, out var epoch) && epoch.Value == EpochOf(client);

    /// <summary>Creates the path and its parents, unless they exist. Usually only the path is missing.</summary>
    public static async ValueTask CreateAsync(Retry retry, string path, NameStyle style)
    {
        // kazoo creates a path only once, and fails if it is gone later.
        if (style == NameStyle.Kazoo || path == "/")
        {
            await retry.CreatePathAsync(path, new CreateOptions { IsForEphemerals = true }).ConfigureAwait(false);
            return;
        }

        for (var attempt = 1; ; attempt++)
        {
            try
            {
                if (LeaderLacksRule(retry.Client) || !await TrySignAsync(retry, path).ConfigureAwait(false))
                    await KeptContainer.CreateAsync(retry, path).ConfigureAwait(false);
                return;
            }
            catch (ZooKeeperException e) when (e.Error == ErrorCode.NoNode)
            {
                if (attempt == MaxAttempts)
                    throw new NoNodeException(path, $"The parent of {path} was deleted each time it had been created.");
                await retry.CreateParentsOfAsync(path).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Deletes a contender's znode. That takes one request, unless the path was written to.</summary>
    public Task LeaveAsync(Task<CreateResult> made) => RequestErrors.DropAllAsync(async () =>
    {
        var own = (await made.ConfigureAwait(false)).Path;
        if (Container?.Keeping is null && await TryLeaveUnwrittenAsync(own).ConfigureAwait(false))
            return;
        await RequestErrors.DropAllAsync(() => SettleAsync(own)).ConfigureAwait(false);
        await Release.DeleteInSessionAsync(_bound, own).ConfigureAwait(false);
    });

    private static long EpochOf(ZooKeeperClient client) => client.Session?.KnownZxid >> 32 ?? -1;

    // The check undoes the whole transaction under a leader that would never delete the path.
    private static async ValueTask<bool> TrySignAsync(Retry retry, string path)
    {
        var client = retry.Client;
        var signed = new Transaction().Create(path, default, new() { IsForEphemerals = true });
        for (var version = 0; version < SignedPath.Version; version++)
            signed.Set(path, ReadOnlyMemory<byte>.Empty);
        signed.Check(path, SignedPath.IsSigned);
        try
        {
            await retry.RunAsync(token => client.CommitAsync(signed, token)).ConfigureAwait(false);
            return true;
        }
        catch (TransactionFailedException e) when (e.Error != ErrorCode.NoNode)
        {
            if (e.Error == ErrorCode.BadVersion)
                Refusals.AddOrUpdate(client.State, new(EpochOf(client)));
            return e.Error == ErrorCode.NodeExists;
        }
    }

    private async ValueTask<bool> TryLeaveUnwrittenAsync(string own)
    {
        try
        {
            await _bound.CommitAsync(new Transaction().Check(Path, _versionAtJoin).Delete(own)).ConfigureAwait(false);
            return true;
        }
        catch (ZooKeeperException)
        {
            // The plain delete follows, which retries, and reports a refusal.
            return false;
        }
    }

    // A note that was stored and cleared has ended the signature, so the leader would keep the path. The delete fails
    // while others wait, and after a further write.
    private async ValueTask SettleAsync(string own)
    {
        if (await _bound.RetryInSession().ExistsAsync(Path).ConfigureAwait(false) is not { } stat)
            return;
        if (Container is not null && (stat.Version != _versionAtJoin || Container.Keeping is not null))
        {
            await Container.SettleAsync(own, stat).ConfigureAwait(false);
        }
        else if (Container is null && stat is { DataLength: 0, Version: > SignedPath.Version + 1 })
        {
            var all = new Transaction().Check(Path, SignedPath.HasFirstAcl).Delete(own).Delete(Path, stat.Version);
            await _bound.CommitAsync(all).ConfigureAwait(false);
        }
    }
}
