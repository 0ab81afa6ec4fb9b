using Quoll.Client;
using Quoll.Protocol;
using Write = Quoll.Tools.Subtrees.WriteBatches.Write;

namespace Quoll.Tools.Subtrees;

/// <summary>
/// Makes the writes of a <see cref="RestorePlan"/> through a client, in an order that exposes no data. Znodes must be
/// created in the order of a walk.
/// </summary>
internal sealed class SubtreeWriter(
    ZooKeeperClient client, CounterPlan counters, TemporaryAcls temporary, bool isAtomic, CancellationToken stop)
{
    private readonly WriteBatches _batches = new(client, stop) { IsAtomic = isAtomic };

    /// <summary>ACLs that exclude no present reader. They are set last, when the present data is gone.</summary>
    private readonly List<(string Path, IReadOnlyList<AclEntry> Acl)> _acls = [];

    private ZnodeCopy? _held;
    private (int Count, string? Last) _aclsSet;

    /// <summary>If set, such an ACL that this client may not change is reported here, and is not an error.</summary>
    public Action<string>? OnAclRefused { get; set; }

    /// <summary>The only transaction of a move has no room for counters, so the check at the end raises them.</summary>
    public bool DefersCounters { get; init; }

    public static int BytesOf(byte[]? data, IReadOnlyList<AclEntry> acl) =>
        (data?.Length ?? 0) + acl.Sum(entry => 12 + entry.Scheme.Length + (3 * entry.Id.Length));

    /// <summary>Lets a function write, and returns when the server has confirmed everything.</summary>
    /// <exception cref="CopyException">The message says what was done. The inner exception is the cause.</exception>
    public async Task RunAsync(Func<Task> write)
    {
        try
        {
            await temporary.OpenExistingAsync(stop);

            // A failure here is reported by the check of all counters at the end.
            var existing = counters.Raises.Where(each => each.Value.From is not null);
            await EnsureAsync(existing.Select(each => (each.Key, each.Value.Start)));
            await write();
            await FinishAsync();
        }
#pragma warning disable CA1031 // Whatever has stopped the writes, the caller must learn what was done.
        catch (Exception e)
#pragma warning restore CA1031
        {
            throw new CopyException(await GiveUpAsync(), CauseOf(e));
        }
    }

    public async ValueTask CreateAsync(ZnodeCopy znode)
    {
        ZnodeCopy.RefuseHidden(znode.Path, znode.Acl);

        // Only the next znode shows whether this one has children.
        await ReleaseAsync(isParent: znode.Parent == _held?.Path);
        _held = znode;
    }

    public async ValueTask OverwriteAsync(ZnodeCopy then, LiveZnode now, int version, bool setsAcl)
    {
        await ReleaseAsync(isParent: false);
        var (path, data) = (then.Path, then.Data ?? []);
        var isRestricted = setsAcl && await PrepareAclAsync(then, now);
        if (now.HasOtherData)
        {
            await _batches.AddAsync(new Write(path, data.Length, next => next.Set(path, data, version))
            {
                Alone = () => client.SetAsync(path, data, version).AsTask(),
                OnDone = isRestricted ? () => temporary.OnWritten(then) : null,
            });
        }
        else if (isRestricted)
        {
            temporary.OnWritten(then);
            _aclsSet = (_aclsSet.Count + 1, path);
        }
    }

    public async ValueTask DeleteAsync(string path, int version)
    {
        await ReleaseAsync(isParent: false);
        await _batches.AddAsync(new Write(path, 0, next => next.Delete(path, version)));
    }

    // Returns true if the znode has got a temporary ACL.
    private async Task<bool> PrepareAclAsync(ZnodeCopy then, LiveZnode now)
    {
        ZnodeCopy.RefuseHidden(then.Path, then.Acl);
        if (AclSets.GrantsMore(now.Acl ?? AclEntry.Open, then.Acl, Permissions.Read)
            || MayTakeRead(now.Acl ?? [], then.Acl))
        {
            stop.ThrowIfCancellationRequested();
            await temporary.RestrictAsync(then, now);
            return true;
        }

        // Neighbors usually have the same ACL, and can share its memory.
        _acls.Add((then.Path, _acls is [.., var last] && last.Acl.SequenceEqual(then.Acl) ? last.Acl : then.Acl));
        return false;
    }

    // A user with the admin permission can give itself the permission to read.
    private static bool MayTakeRead(IReadOnlyList<AclEntry> now, IReadOnlyList<AclEntry> then) =>
        AclSets.GrantsMore(now, then, Permissions.Admin) && AclSets.GrantsMore(AclEntry.Open, then, Permissions.Read);

    private async Task FinishAsync()
    {
        await ReleaseAsync(isParent: false);
        await _batches.FlushAsync();

        // The leader may have changed since the plan was made, so each counter is read back.
        foreach (var fault in await EnsureAsync(counters.Raises.Select(each => (each.Key, each.Value.Target))))
            counters.Miss(fault);

        await temporary.CloseAsync();
        foreach (var (path, acl) in _acls)
        {
            try
            {
                await client.SetAclAsync(path, acl, cancellationToken: stop);
                _aclsSet = (_aclsSet.Count + 1, path);
            }
            catch (NoAuthException) when (OnAclRefused is not null)
            {
                OnAclRefused(path);
            }
        }
    }

    private Task<List<CounterFault>> EnsureAsync(IEnumerable<(string Path, long Target)> targets) =>
        SequenceCounters.EnsureAsync(client, targets, Math.Max(counters.Steps, SequenceCounters.MaxSteps), stop);

    private async ValueTask ReleaseAsync(bool isParent)
    {
        if (_held is not { } znode)
            return;
        _held = null;
        var start = counters.Raises.GetValueOrDefault(znode.Path)?.Start ?? 0;
        var opened = isParent || start > 0 ? await temporary.OpenAsync(znode.Acl) : null;
        var options = znode.Kind with { Acl = opened ?? znode.Acl, IsDataNull = znode.Data is null };
        var bytes = BytesOf(znode.Data, options.Acl);
        var create = new Write(znode.Path, bytes, next => next.Create(znode.Path, znode.Data, options))
        {
            Alone = () => client.CreateAsync(znode.Path, znode.Data, options).AsTask(),
            OnDone = opened is null ? null : () => temporary.OnWritten(znode),
        };
        foreach (var write in start > 0 && !DefersCounters ? WithCounter(create, start) : [create])
            await _batches.AddAsync(write);
    }

    private IEnumerable<Write> WithCounter(Write create, long start)
    {
        if (!counters.CanJump)
        {
            var steps = Enumerable.Range(1, (int)start);
            return steps.Select(counter => SequenceCounters.StepTo(create.Path, counter)).Prepend(create);
        }

        // Within one transaction, no client sees the counter at 0.
        var jump = SequenceCounters.StepTo(create.Path, start);
        var both = create with
        {
            Bytes = create.Bytes + jump.Bytes,
            AddTo = create.AddTo + jump.AddTo,
            Operations = create.Operations + jump.Operations,
            Alone = null,
        };
        return both.Bytes < WriteBatches.MaxAtomicBytes ? [both] : [create, jump];
    }

    // A transaction does not name the znode at which it has failed.
    private Exception CauseOf(Exception e) => e is TransactionFailedException failed && _batches.Failed is { } path
        ? new ZooKeeperException(failed.Error, failed.Outcome, path, $"The server has refused the write of {path} ({failed.Error}).")
        : e;

    private async Task<string> GiveUpAsync()
    {
        await _batches.SettleAsync();
        await temporary.CloseAsync(_batches.Doubtful > 0).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var (count, last) = (_batches.Done + _aclsSet.Count, _batches.LastDone ?? _aclsSet.Last);
        var done = count == 0 ? "Nothing was written." : $"{Plural.Of(count, "write was", "writes were")} made, "
            + $"up to {last}.";
        if (_batches.Doubtful > 0)
        {
            done = $"{Plural.Of(count, "write was", "writes were")} made, and maybe {_batches.Doubtful} more, "
                + $"from {_batches.Failed} on.";
        }

        var waiting = temporary.Waiting.ToList();
        return waiting.Count == 0
            ? done
            : $"{done} {Plural.Of(waiting.Count, "znode")} may still have a temporary ACL: "
                + $"{string.Join(", ", waiting.Take(20))}";
    }
}
