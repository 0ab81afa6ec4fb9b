using Quoll.Client;
using Quoll.Protocol;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary>Pairs the records of an export with the present znodes, and restores them.</summary>
internal sealed class ArchiveImport(Invocation invocation, ZooKeeperClient client, SortedArchive archive)
{
    private const int MaxAsked = 256;
    private const int MaxAskedBytes = 4 << 20;
    private int _records;

    /// <summary>Returns the number of znodes in the export.</summary>
    public async Task<int> RunAsync(string root, RestoreRules rules, bool refusesExisting)
    {
        var mayExist = await Copying.FindAsync(client, root, invocation.Stop) is not null;
        if (mayExist && refusesExisting)
            await RefuseExistingAsync();
        await Copying.RunAsync(invocation, PairAllAsync(mayExist && !refusesExisting, rules.Overwrite), rules, root);
        return _records;
    }

    private async Task RefuseExistingAsync()
    {
        var pairs = PairAllAsync(mayExist: true, Overwrite.Nothing);
        if (await pairs.FirstOrDefaultAsync(pair => pair.Now is not null, invocation.Stop) is { } first)
        {
            throw new ShellException(
                $"Node already exists: {first.Path}\nUse --overwrite to set its data, or --skip to leave it.");
        }
    }

    // Pipelines the requests, within a limit on their number and on the data that waits for them.
    private async IAsyncEnumerable<ZnodePair> PairAllAsync(bool mayExist, Overwrite overwrite)
    {
        var (asked, bytes) = (new List<Task<ZnodePair>>(), 0L);
        _records = 0;
        await foreach (var line in archive.ReadAsync(invocation.Stop))
        {
            _records++;
            asked.Add(PairAsync(line, mayExist, overwrite));
            bytes += line.Znode.Data?.Length ?? 0;
            if (asked.Count < MaxAsked && bytes < MaxAskedBytes)
                continue;
            foreach (var pair in await Task.WhenAll(asked))
                yield return pair;
            (asked, bytes) = ([], 0);
        }

        foreach (var pair in await Task.WhenAll(asked))
            yield return pair;
    }

    private async Task<ZnodePair> PairAsync(ArchivedZnode line, bool mayExist, Overwrite overwrite)
    {
        var now = mayExist ? await Copying.FindAsync(client, line.Znode.Path, invocation.Stop) : null;
        if (now is not null && overwrite != Overwrite.Nothing && await IsSameAndReadOnlyAsync(line.Znode, now))
            now = now with { HasOtherData = false };
        return new ZnodePair(line.Znode.Path, line.Znode, now) { HasAcl = line.HasAcl };
    }

    // An import also sets equal data, which triggers watches. But it must not fail at a read-only znode that an
    // earlier run has written.
    private async Task<bool> IsSameAndReadOnlyAsync(ZnodeCopy then, LiveZnode now)
    {
        var data = then.Data ?? [];
        if (now.Stat?.DataLength != data.Length || now.Acl!.All(entry => entry.Permissions.HasFlag(Permissions.Write)))
            return false;
        var isSame = data.Length == 0;
        try
        {
            isSame = isSame || (await client.GetAsync(then.Path, cancellationToken: invocation.Stop))
                .Data.AsSpan().SequenceEqual(data);

            // The server checks the permission first, and then rejects the version.
            if (isSame)
                await client.SetAsync(then.Path, data, int.MaxValue, invocation.Stop);
            return false;
        }
        catch (ZooKeeperException e) when (e.Error is ErrorCode.NoAuth or ErrorCode.BadVersion or ErrorCode.NoNode)
        {
            return isSame && e.Error == ErrorCode.NoAuth;
        }
    }
}
