using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.Queues;

/// <summary>
/// One consumer's hold on one item, from the claim's creation to its deletion. It takes over the view's reservation
/// and one share of the reader, and <see cref="End"/> returns both.
/// </summary>
internal sealed class Claim(
    WorkQueue queue, QueueReader reader, KnownItem item, AttemptRecord earlier, ZooKeeperSession session)
{
    private readonly ClaimRequest _request = new(queue, item.Name.Name, earlier, session);
    private readonly string _claim = queue.Paths.Claim(item.Name.Name);
    private readonly long _began = queue.Client.Options.TimeProvider.GetTimestamp();
    private readonly Lock _gate = new();
    private State _state;
    private long _claimedBy;

    // The latest check whether item and claim are still ours.
    private Task<bool> _isOurs = Task.FromResult(true);

    // The result of the attempt, if the server has not stored it.
    private AttemptRecord? _unstored;

    private enum State
    {
        /// <summary>The claim is being created, or the item read.</summary>
        Claiming,

        /// <summary>The same, and an event has arrived that must be checked afterwards.</summary>
        ClaimingAfterEvent,

        /// <summary>The consumer works on the item.</summary>
        Held,

        /// <summary>The consumer completes or abandons the item.</summary>
        Ending,

        /// <summary>The view has the outcome. After a loss, the consumer may still try to end the claim.</summary>
        Ended,
    }

    public WorkQueue Queue => queue;

    public ZooKeeperSession Session => session;

    public ZooKeeperClient Client { get; } = queue.Client.InSession(session);

    public Holding Holding { get; } = new(session);

    public ItemName Item => item.Name;

    public string Path { get; } = queue.Paths.Item(item.Name.Name);

    public string RecordPath { get; } = queue.Paths.Record(item.Name.Name);

    /// <summary>The item's data and stat.</summary>
    public Znode Znode { get; private set; }

    /// <summary>The record before this attempt.</summary>
    public AttemptRecord Earlier => earlier;

    /// <inheritdoc cref="ClaimRequest.Record"/>
    public AttemptRecord Record => _request.Record;

    /// <summary>Claims and reads the item; false if the view was out of date.</summary>
    public async Task<bool> TryBeginAsync()
    {
        ClaimOutcome? failure = ClaimOutcome.Refused;
        Znode? read = null;
        Task<Znode?>? reading = null;
        if (reader.Ask(view => view.Pace.ReadsBehindClaim))
        {
            _request.Behind = () =>
            {
                Discard(reading);
                _ = ReadAsync();
            };
        }

        try
        {
            failure = await _request.SendAsync().ConfigureAwait(false);
            _claimedBy = session.KnownZxid;
            if (failure is null)
                read = await (reading ?? ReadAsync()).ConfigureAwait(false);
        }
        finally
        {
            if (failure is not null)
                Discard(reading);
            if (failure is { } outcome)
                End(outcome);
            else if (read is null)
                await AbandonAsync(Record).ConfigureAwait(false);
        }

        if (read is not { } znode)
            return false;
        Znode = znode;
        if (!TryMove(State.Claiming, State.Held) && TryMove(State.ClaimingAfterEvent, State.Held))
            OnMaybeDeleted();
        Holding.Lost.UnsafeRegister(static claim => ((Claim)claim!).End(ClaimOutcome.Lost), this);
        return true;

        Task<Znode?> ReadAsync() => reading = Client.RetryInSession().TryGetAsync(Path).AsTask();

        // A task with two waiters would continue one of them on the thread pool, so only an unused read gets this one.
        static void Discard(Task? unused) => _ = RequestErrors.DropAllAsync(() => new(unused ?? Task.CompletedTask));
    }

    /// <summary>Checks the item and the claim after an event, which may also be about an earlier claim.</summary>
    public void OnMaybeDeleted()
    {
        var answer = queue.Client.NewPromise<bool>();
        lock (_gate)
        {
            if (_state == State.Claiming)
                _state = State.ClaimingAfterEvent;
            if (_state != State.Held)
                return;
            _isOurs = answer.Task;
        }

        _ = Background.Begin(async () => answer.SetResult(await VerifyAsync().ConfigureAwait(false)));
    }

    /// <inheritdoc cref="WorkItem.CompleteAsync"/>
    public async ValueTask<bool> CompleteAsync(CancellationToken cancellationToken)
    {
        if (!TryBeginEnding())
            throw new InvalidOperationException("The item was already completed or abandoned. Take the next one.");
        try
        {
            if (await TryRemoveAsync(new Transaction(), cancellationToken).ConfigureAwait(false))
                return true;
            await GiveBackAsync(Record).ConfigureAwait(false);
            return false;
        }
        catch (SessionExpiredException e) when (e.Outcome == RequestOutcome.NotSent)
        {
            End(ClaimOutcome.Lost);
            return false;
        }
        catch
        {
            _ = GiveBackAsync(Record);
            throw;
        }
    }

    /// <summary>Deletes item, claim and record, together with other changes; false if the item was lost.</summary>
    public async ValueTask<bool> TryRemoveAsync(Transaction more, CancellationToken cancellation)
    {
        // The item goes before its claim, or every other consumer would read the record of an item that seems free.
        var removal = new Transaction().Delete(Path).Append(more);
        var isRemoved = await _isOurs.WaitAsync(cancellation).ConfigureAwait(false)
            && await TryDeleteClaimAsync(removal, null, cancellation).ConfigureAwait(false);
        if (isRemoved)
            End(ClaimOutcome.Completed);
        return isRemoved;
    }

    /// <summary>Ends the claim, unless it has ended, and leaves the given record. Never fails.</summary>
    public async ValueTask AbandonAsync(AttemptRecord record)
    {
        if (TryBeginEnding())
            await Background.UntilDoneAsync(queue.Client, GiveBackAsync(record)).ConfigureAwait(false);
    }

    // The claim's receipt goes with a deleted queue, and each later claim changes the record's version. So the server
    // refuses to change a namesake, even if this process has not seen the events yet. But neither must cause finished
    // work to be done again: if item and claim are still ours, the change is made without the part that has failed.
    private async ValueTask<bool> TryDeleteClaimAsync(Transaction first, AttemptRecord? kept, CancellationToken stop)
    {
        List<Transaction> guards = [new Transaction().Check(_request.Receipt)];
        if (Record.Version is { } version)
        {
            var write = new Transaction();
            guards.Add(kept is null ? write.Delete(RecordPath, version) : write.Set(RecordPath, kept.Write(), version));
        }

        while (true)
        {
            var change = new Transaction().Append(first).Delete(_claim);
            var firstGuard = change.Count;
            guards.ForEach(guard => change.Append(guard));
            try
            {
                await queue.Receipts.CommitAsync(change, session, stop, _request.Kept).ConfigureAwait(false);
                return true;
            }
            catch (TransactionFailedException e) when (e.FailedIndex >= firstGuard)
            {
                if (!await VerifyAsync().WaitAsync(stop).ConfigureAwait(false))
                    return false;
                if (change.Operations[e.FailedIndex].Path == RecordPath)
                {
                    queue.OnRecordRefused(e);
                    _unstored = kept;
                }

                guards.RemoveAt(e.FailedIndex - firstGuard);
            }
            catch (TransactionFailedException e) when (e.Error == ErrorCode.NoNode)
            {
                return false;
            }
        }
    }

    private async Task GiveBackAsync(AttemptRecord record)
    {
        var isDeleted = false;
        if (record.IsUnstored)
            _unstored = record;
        else if (_isOurs is not { IsCompletedSuccessfully: true, Result: false })
            await RequestErrors.DropAllAsync(StoreAsync).ConfigureAwait(false);
        if (!isDeleted)
            await Release.InSessionAsync(Client, DeleteAsync).ConfigureAwait(false);
        var isAbandoned = _state == State.Ending && (isDeleted || _unstored is not null);
        End(isAbandoned ? ClaimOutcome.Abandoned : ClaimOutcome.Lost);

        async ValueTask StoreAsync() =>
            isDeleted = await TryDeleteClaimAsync(new(), record, default).ConfigureAwait(false);

        // A full server refuses the record, and other consumers wait for the claim.
        async ValueTask DeleteAsync()
        {
            if (!await HasClaimAsync().ConfigureAwait(false))
                return;
            _unstored = record;
            await queue.Receipts.CommitAsync(new Transaction().Delete(_claim), session, default, _request.Kept)
                .ConfigureAwait(false);
        }
    }

    private async Task<bool> VerifyAsync()
    {
        var isOurs = false;
        await RequestErrors.DropAllAsync(async () => isOurs = await HasClaimAsync().ConfigureAwait(false)
            && (await StatAsync(Path).ConfigureAwait(false))?.Czxid == Znode.Stat.Czxid).ConfigureAwait(false);
        if (!isOurs)
            Holding.Lose();
        return isOurs;
    }

    // Another consumer of this session may have claimed the item since.
    private async ValueTask<bool> HasClaimAsync() => await StatAsync(_claim).ConfigureAwait(false) is { } claim
        && claim.EphemeralOwner == session.Id && claim.Czxid <= _claimedBy;

    private ValueTask<Protocol.Records.Stat?> StatAsync(string path) => Client.RetryInSession().ExistsAsync(path);

    // True for the first caller only.
    private bool TryBeginEnding()
    {
        TryMove(State.Held, State.Ending);
        return Holding.Release();
    }

    private bool TryMove(State from, State to)
    {
        lock (_gate)
        {
            var isThere = _state == from;
            _state = isThere ? to : _state;
            return isThere;
        }
    }

    // The only place in which a claim tells the view. The first outcome counts.
    private void End(ClaimOutcome outcome)
    {
        if (outcome != ClaimOutcome.Lost)
            Holding.Release();
        lock (_gate)
        {
            if (_state == State.Ended)
                return;
            _state = State.Ended;
        }

        _request.Kept.Dispose();
        var record = _unstored is null ? Record : _unstored with { IsUnstored = true };
        reader.Change(view => view.End(item, outcome, record, Client.Options.TimeProvider.GetElapsedTime(_began)));

        // No transaction of this claim has changed the record, so the record may have outlived its item.
        var hadRecord = outcome == ClaimOutcome.Gone && earlier.Version is not null;
        if (hadRecord || outcome == ClaimOutcome.Lost || _unstored is not null)
            reader.Sweep(Item.Name);
        reader.Dispose();
    }
}
