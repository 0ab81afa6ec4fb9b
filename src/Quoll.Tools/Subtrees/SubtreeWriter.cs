using Quoll.Client;
using Quoll.Protocol;
using Write = Quoll.Tools.Subtrees.WriteBatches.Write;

namespace Quoll.Tools.Subtrees;

/// <summary>
/// Writes copies of subtrees through a client, for restores, imports, copies and moves. Znodes must be created in the order of a walk. The
/// numbers of sequential znodes continue after those of the copies.
/// </summary>
internal sealed class SubtreeWriter
{
    /// <summary>A client can advance a counter only by creating znodes. This many take some seconds, and 150 MB of log.</summary>
    public const int MaxAdvance = 1_000_000;

    private const string Filler = "quoll-advances-the-counter";
    private readonly ZooKeeperClient _client;
    private readonly WriteBatches _batches;
    private readonly OpenedParents _opened;
    private readonly CancellationToken _stop;

    /// <summary>The ancestors of the next znode, as far as they matter.</summary>
    private readonly Stack<Parent> _parents = [];

    private readonly List<(string Path, IReadOnlyList<AclEntry> Acl)> _acls = [];

    /// <summary>The parents whose counter must advance by one after the only transaction, which has no room for that.</summary>
    private readonly List<string> _laterSteps = [];

    private ZnodeCopy? _held;
    private int _aclsSet;

    private SubtreeWriter(ZooKeeperClient client, bool isAtomic, CancellationToken stop)
    {
        (_client, _opened, _stop) = (client, new OpenedParents(client), stop);
        _batches = new WriteBatches(client, stop) { IsAtomic = isAtomic };
    }

    /// <summary>The number of writes that the server has confirmed.</summary>
    public int Done => _batches.Done + _aclsSet;

    /// <summary>The parents whose counter is behind their children's numbers, and whether these are known to be sequential.</summary>
    public Dictionary<string, bool> Behind { get; } = [];

    /// <summary>If set, an ACL that this client may not change is reported here, and is not an error.</summary>
    public Action<string>? OnAclRefused { get; set; }

    /// <summary>Lets a function write, and returns when the server has confirmed everything.</summary>
    /// <param name="client">The client.</param>
    /// <param name="write">The function.</param>
    /// <param name="stop">Stops after the transaction that is under way.</param>
    /// <param name="isAtomic">Everything is written in one transaction.</param>
    /// <exception cref="CopyException">The writes have stopped. The message says what was done, and the inner exception why.</exception>
    public static async Task<SubtreeWriter> RunAsync(
        ZooKeeperClient client, Func<SubtreeWriter, Task> write, CancellationToken stop, bool isAtomic = false)
    {
        var writer = new SubtreeWriter(client, isAtomic, stop);
        try
        {
            await write(writer);
            await writer.FinishAsync();
            return writer;
        }
#pragma warning disable CA1031 // Whatever has stopped the writes, the caller must learn what was done.
        catch (Exception e)
#pragma warning restore CA1031
        {
            throw new CopyException(await writer.GiveUpAsync(), writer.CauseOf(e));
        }
    }

    public async ValueTask CreateAsync(ZnodeCopy znode)
    {
        ZnodeCopy.RefuseHidden(znode.Path, znode.Acl);

        // Only the next znode shows whether this one has children.
        await ReleaseAsync(isParent: znode.Parent == _held?.Path);
        _held = znode;
    }

    public async ValueTask SetAsync(string path, byte[] data, int version = -1)
    {
        await ReleaseAsync(isParent: false);
        await _batches.AddAsync(new Write(path, data.Length, next => next.Set(path, data, version))
        {
            Alone = () => _client.SetAsync(path, data, version).AsTask(),
        });
    }

    /// <summary>Sets an ACL at the end, because it may forbid the other writes.</summary>
    public void SetAcl(string path, IReadOnlyList<AclEntry> acl)
    {
        ZnodeCopy.RefuseHidden(path, acl);

        // Neighbors usually have the same ACL, and can share its memory.
        _acls.Add((path, _acls is [.., var last] && last.Acl.SequenceEqual(acl) ? last.Acl : acl));
    }

    public async ValueTask DeleteAsync(string path, int version = -1)
    {
        await ReleaseAsync(isParent: false);
        await _batches.AddAsync(new Write(path, 0, next => next.Delete(path, version)));
    }

    private async Task FinishAsync()
    {
        await ReleaseAsync(isParent: false);
        await _batches.FlushAsync();
        _batches.IsAtomic = false;
        foreach (var parent in _laterSteps)
            await AdvanceAsync(parent);
        await _batches.FlushAsync();
        await _opened.CloseAsync();
        foreach (var (path, acl) in _acls)
        {
            try
            {
                await _client.SetAclAsync(path, acl, cancellationToken: _stop);
                _aclsSet++;
            }
            catch (NoAuthException) when (OnAclRefused is not null)
            {
                OnAclRefused(path);
            }
        }
    }

    private async ValueTask ReleaseAsync(bool isParent)
    {
        if (_held is not { } znode)
            return;
        _held = null;
        await AdvanceForAsync(znode);

        // A server removes an empty container only if it had a child once.
        var isEmptied = !isParent && znode is { Kind.Mode: CreateMode.Container, Counter: > 0 };
        var opened = isParent || isEmptied ? await _opened.OpenAsync(znode.Acl) : null;
        var options = znode.Kind with { Acl = opened ?? znode.Acl, IsDataNull = znode.Data is null };
        var bytes = (znode.Data?.Length ?? 0) + options.Acl.Sum(entry => 12 + entry.Scheme.Length + (3 * entry.Id.Length));
        await _batches.AddAsync(new Write(znode.Path, bytes, next => next.Create(znode.Path, znode.Data, options))
        {
            Alone = () => _client.CreateAsync(znode.Path, znode.Data, options).AsTask(),
            OnDone = opened is null ? null : () => _opened.OnCreated(znode),
        });
        if (isParent)
            _parents.Push(new Parent(znode.Path, znode.Counter));
        if (isEmptied)
            await AdvanceAsync(znode.Path);
    }

    // Before a child with the number n is created, its parent's counter is brought to n. So it is always beyond all numbers.
    private async ValueTask AdvanceForAsync(ZnodeCopy child)
    {
        while (_parents.TryPeek(out var left) && !ZnodeCopy.IsWithin(child.Path, left.Path))
            _parents.Pop();
        var parent = _parents.TryPeek(out var known) && known.Path == child.Parent ? known : null;
        if (child.Sequence is { } number && !(number >= parent?.OfOriginal))
        {
            parent ??= await ReadParentAsync(child.Parent);
            var isTooFar = number - parent.Counter > child.MaxGap;
            if (isTooFar)
                Behind[parent.Path] = parent.OfOriginal is not null;
            for (; parent.Counter < number && !isTooFar; parent.Counter++)
                await AdvanceAsync(parent.Path);
        }

        parent?.Counter += 1;
    }

    // Writes that are not sent yet can only make the counter larger.
    private async Task<Parent> ReadParentAsync(string path)
    {
        var stat = await _client.ExistsAsync(path, _stop);
        _parents.Push(new Parent(path, null) { Counter = stat is { } found ? ZnodeCopy.CounterOf(found) : 0 });
        return _parents.Peek();
    }

    private ValueTask AdvanceAsync(string parent)
    {
        if (_batches.IsAtomic)
        {
            _laterSteps.Add(parent);
            return ValueTask.CompletedTask;
        }

        var path = ZnodeCopy.PathIn(parent, "/" + Filler);
        return _batches.AddAsync(new Write(parent, 2 * (path.Length + 40), next => next.Create(path).Delete(path))
        {
            Counts = false,
            Operations = 2,
        });
    }

    // A transaction does not name the znode at which it has failed.
    private Exception CauseOf(Exception e) => e is TransactionFailedException failed && _batches.Failed is { } path
        ? new ZooKeeperException(failed.Error, failed.Outcome, path, $"The server has refused the write of {path} ({failed.Error}).")
        : e;

    private async Task<string> GiveUpAsync()
    {
        await _batches.SettleAsync();
        await _opened.CloseAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var done = Done == 0 ? "Nothing was written." : $"{Done} writes were made, up to {_batches.LastDone ?? _acls[_aclsSet - 1].Path}.";
        if (_batches.Doubtful > 0)
            done = $"{Done} writes were made, and maybe {_batches.Doubtful} more, from {_batches.Failed} on.";
        var waiting = _opened.Waiting.ToList();
        return waiting.Count == 0
            ? done
            : $"{done} The ACLs of {waiting.Count} znodes may still have an entry for this client: {string.Join(", ", waiting.Take(20))}";
    }

    /// <summary>A znode that gets children.</summary>
    /// <param name="Path">Its path.</param>
    /// <param name="OfOriginal">The counter of its original. A child with a larger number only looks sequential.</param>
    private sealed record Parent(string Path, long? OfOriginal)
    {
        public long Counter { get; set; }
    }
}
