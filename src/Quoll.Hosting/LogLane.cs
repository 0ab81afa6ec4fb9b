using System.Text;
using Quoll.Core;
using Quoll.Protocol;
using Quoll.Protocol.Platform;
using Quoll.Storage;

namespace Quoll.Hosting;

/// <summary>
/// Carries out a peer's effects on its transaction log, its epochs and its history, in order. The host decides when: there is no thread and
/// no clock here.
/// </summary>
internal sealed class LogLane(ServerFiles files, PeerOptions options, IFileEvents events) : IDisposable
{
    private readonly TxnLog _log = new(files.Disk, files.Logs, files.Log);
    private readonly EpochFiles _epochs = new(files.Disk, files.Snapshots);
    private readonly NewestLogFile _newest = new(files.Disk, files.Snapshots, files.Logs);
    private readonly MembersFile _members = new(files.Disk, files.Snapshots);
    private readonly HistoryFiles _history = new(files.Disk, files.Snapshots, files.Logs, options.MaxTxn);
    private Zxid? _unsynced;
    private int _failedAttempts;   // of the current effect

    /// <summary>True if transactions were appended but not synced.</summary>
    public bool HasUnsynced => _unsynced is not null;

    /// <summary>
    /// False while the disk is full. The host reports each change to the peer (<see cref="QuorumPeer.OnDiskRoom"/>), and checks again after
    /// it has written something, or after a second.
    /// </summary>
    public bool HasFreeSpace => _log.HasRoomFor(files.SpaceKept);

    /// <summary>
    /// Carries out the next effect. For <see cref="DiskEffectKind.Truncate"/> and <see cref="DiskEffectKind.Reload"/>, the host must first
    /// have the <see cref="SnapshotLane"/> do its part, up to the same effect.
    /// </summary>
    /// <param name="effect">The effect.</param>
    /// <param name="done">Receives the completions to report to the peer.</param>
    /// <returns>False if the disk is full: nothing has changed, and the host must retry the same effect.</returns>
    public bool TryDo(in DiskEffect effect, List<DiskCompletion> done)
    {
        if (SyncsBefore(effect))
            Sync(done);
        switch (effect.Kind)
        {
            case DiskEffectKind.Append:
                if (!_log.TryAppend(effect.Zxid, effect.Bytes.Span))
                    return false;
                _unsynced = effect.Zxid;
                NoteFile();
                return true;
            case DiskEffectKind.RollLog:
                _log.Roll();
                return true;
        }

        try
        {
            if (Do(effect) is { } completion)
                done.Add(completion);
            _failedAttempts = 0;
            return true;
        }
        catch (IOException e) when (NoSpace.Is(e))
        {
            // The space that the log has reserved may be all that is left.
            _log.End();
            if (++_failedAttempts > 1)
                done.Add(new DiskCompletion(DiskCompletionKind.FileRefused));
            return false;
        }
    }

    /// <summary>
    /// True if the appended transactions are synced and reported before this effect. Each group of a long backlog is
    /// reported, because a slow disk would otherwise seem to hang until it has written all of them.
    /// </summary>
    public bool SyncsBefore(in DiskEffect effect) => effect.Kind == DiskEffectKind.Append
        ? _log.BeginsGroup(effect.Bytes.Length)
        : effect.Kind != DiskEffectKind.RollLog;

    /// <summary>False if the log file was deleted while the server runs.</summary>
    public bool IsThere => _log.IsThere;

    /// <summary>Returns once all that was appended is on disk.</summary>
    public void Sync(List<DiskCompletion> done)
    {
        if (_unsynced is not { } zxid)
            return;
        _log.Sync();
        _unsynced = null;
        done.Add(new DiskCompletion(DiskCompletionKind.Synced, zxid));
    }

    /// <summary>Closes the log file properly, because the server stops.</summary>
    public void End() => _log.End();

    public void Dispose() => _log.Dispose();

    private void NoteFileUpTo(Zxid last)
    {
        try
        {
            _newest.SaveUpTo(last);
        }
        catch (IOException e) when (NoSpace.Is(e))
        {
            _newest.Forget();
        }
    }

    private void NoteFile()
    {
        try
        {
            _newest.Save(_log.FileName!);
        }
        catch (IOException e) when (NoSpace.Is(e))
        {
            // The next transaction tries again.
        }
    }

    private DiskCompletion? Do(DiskEffect effect)
    {
        switch (effect.Kind)
        {
            case DiskEffectKind.SaveMembers:
                _members.Save(effect.Bytes.Span);
                return null;
            case DiskEffectKind.SaveNextMembers:
                _members.SaveNext(effect.Bytes.Span);
                return null;
            case DiskEffectKind.SaveLoneRun:
                files.Notes.Save(MemberNotes.Alone, effect.Bytes.Span);
                return null;
            case DiskEffectKind.EndRejoin:
                files.Notes.Save(MemberNotes.Rejoining, []);
                return null;
            case DiskEffectKind.SaveAcceptedEpoch:
                _epochs.SaveAccepted(effect.Zxid.Epoch);
                return new DiskCompletion(DiskCompletionKind.EpochSaved);
            case DiskEffectKind.SaveCurrentEpoch:
                _epochs.SaveCurrent(effect.Zxid.Epoch);
                return new DiskCompletion(DiskCompletionKind.EpochSaved);
            case DiskEffectKind.AdoptSnapshot:
                _log.End();
                _newest.Forget();
                Remove(effect, aside => _history.KeepOnly(effect.Zxid, aside));
                events.OnAdopted(effect.Zxid);
                return new DiskCompletion(DiskCompletionKind.HistoryAdopted, effect.Zxid);
            case DiskEffectKind.Truncate:
                _log.End();
                NoteFileUpTo(effect.Zxid);
                Remove(effect, aside => events.OnTruncation(effect.Zxid, _history.CutAfter(effect.Zxid, aside)));
                return Read();
            case DiskEffectKind.Reload:
                _log.End();
                return Read(givesUpMark: effect.Zxid != default);
            default:
                throw new InvalidOperationException($"{effect.Kind} is not for the log");
        }
    }

    // The effect's bytes name the folder for what is removed. Without a name, the leader has all of it.
    private void Remove(in DiskEffect effect, Action<AsideFolder?> remove)
    {
        var aside = effect.Bytes.IsEmpty ? null : new AsideFolder(files.Disk, Encoding.UTF8.GetString(effect.Bytes.Span));
        events.ReportFolders(aside, () => remove(aside));
    }

    private DiskCompletion Read(bool givesUpMark = false)
    {
        var (state, report) = DirectoryOpener.Open(files, options, events, givesUpMark);
        events.OnRead(state, report);
        return new DiskCompletion(DiskCompletionKind.Reloaded, report.LastZxid, state);
    }
}
