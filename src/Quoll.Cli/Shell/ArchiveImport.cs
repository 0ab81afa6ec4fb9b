using Quoll.Client;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli.Shell;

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
        await Copying.RunAsync(invocation, PairAllAsync(mayExist && !refusesExisting), rules, root);
        return _records;
    }

    private async Task RefuseExistingAsync()
    {
        var pairs = PairAllAsync(mayExist: true);
        if (await pairs.FirstOrDefaultAsync(pair => pair.Now is not null, invocation.Stop) is { } first)
        {
            throw new ShellException(
                $"Node already exists: {first.Path}\nUse --overwrite to set its data, or --skip to leave it.");
        }
    }

    // Pipelines the requests, within a limit on their number and on the data that waits for them.
    private async IAsyncEnumerable<ZnodePair> PairAllAsync(bool mayExist)
    {
        var (asked, bytes) = (new List<Task<ZnodePair>>(), 0L);
        _records = 0;
        await foreach (var line in archive.ReadAsync(invocation.Stop))
        {
            _records++;
            asked.Add(PairAsync(line, mayExist));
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

    private async Task<ZnodePair> PairAsync(ArchivedZnode line, bool mayExist)
    {
        var now = mayExist ? await Copying.FindAsync(client, line.Znode.Path, invocation.Stop) : null;
        return new ZnodePair(line.Znode.Path, line.Znode, now) { HasAcl = line.HasAcl };
    }
}
