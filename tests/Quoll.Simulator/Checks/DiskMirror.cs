using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;
using Quoll.Storage;

namespace Quoll.Simulator.Checks;

/// <summary>
/// A model of a server's disk, updated step by step as the disk confirms writes. It is compared with the disk whenever the server reads its
/// history: at a start, and after it was truncated or replaced.
/// </summary>
internal sealed class DiskMirror(Simulation simulation, long server)
{
    private readonly List<long> _log = [];
    private int _synced;
    private long _savedEpoch;   // the current epoch in its file
    private long? _lost;   // the last transaction on a disk that was replaced
    private long _kept;    // the last one that it has nevertheless
    private long _beforeDamage;

    /// <summary>The last transaction that the snapshot includes.</summary>
    public long Start { get; private set; }

    /// <summary>The last transaction in the log, synced or not.</summary>
    public long Last => _log.Count > 0 ? _log[^1] : Start;

    /// <summary>The last transaction that survives a crash.</summary>
    public long LastSynced => _synced > 0 ? _log[_synced - 1] : Start;

    public long AcceptedEpoch { get; private set; }

    public long CurrentEpoch { get; private set; }

    /// <summary>The current epoch after a restart: that of the last transaction, if this is newer.</summary>
    public long Epoch => Math.Max(CurrentEpoch, new Zxid(LastSynced).Epoch);

    /// <summary>True if a transaction survives a crash.</summary>
    public bool Has(long zxid) => zxid <= Start || (_log.BinarySearch(zxid) is >= 0 and var index && index < _synced);

    /// <summary>The disk was once replaced. The server may then say that it does not know what it has.</summary>
    public bool WasLost { get; private set; }

    /// <summary>The disk has once damaged files. The server may then claim an older epoch than it has saved.</summary>
    public bool WasDamaged { get; private set; }

    /// <summary>Damage has removed the end of an epoch from the middle of the log.</summary>
    public bool HasGap { get; private set; }

    /// <summary>
    /// True if a transaction survives, or was on the disk that the server lost: without a vote, the server cannot contradict it.
    /// </summary>
    public bool Counts(long zxid) => Has(zxid) || zxid <= _lost || zxid <= _beforeDamage;

    /// <summary>The files were damaged, and can be read up to this transaction.</summary>
    public void OnDamaged(long last, bool hasGap)
    {
        _beforeDamage = Math.Max(_beforeDamage, LastSynced);
        OnTruncation(last);
        (WasDamaged, HasGap) = (true, HasGap || hasGap);
    }

    /// <summary>The disk, or the volume of the log, was replaced by an empty one.</summary>
    /// <param name="kept">The last transaction in the snapshots that are left.</param>
    public void OnLost(long kept)
    {
        var last = LastSynced;
        OnAdopted(0);
        (_lost, _kept) = (last, kept);
        WasLost = true;
        AcceptedEpoch = CurrentEpoch = _savedEpoch = 0;
    }

    public void OnAppended(long zxid)
    {
        simulation.Ledger.OnLogged(server, zxid, Last);
        _log.Add(zxid);
    }

    public void OnSynced() => _synced = _log.Count;

    public void OnAcceptedEpoch(long epoch)
    {
        if (epoch <= AcceptedEpoch)
            simulation.ReportStep($"server {server} promises epoch {epoch} after {AcceptedEpoch}");
        AcceptedEpoch = epoch;
    }

    /// <summary>A server that saves an epoch has accepted it before (I7), and has the history that the epoch began with (I5).</summary>
    public void OnCurrentEpoch(long epoch)
    {
        if (epoch > AcceptedEpoch)
            simulation.ReportStep($"server {server} saves current epoch {epoch}, but has accepted only {AcceptedEpoch}");
        CurrentEpoch = _savedEpoch = epoch;
        simulation.Servers[(int)server - 1].Rules.CheckInitialHistory(epoch, "saves");
    }

    public void OnTruncation(long zxid)
    {
        _log.RemoveAll(each => each > zxid);

        // A server reads the epoch of its last transaction, if that is newer than the one in the file.

        // E|0 is no transaction: the last one that stays may be of an older epoch.
        CurrentEpoch = Math.Min(CurrentEpoch, Math.Max(_savedEpoch, new Zxid(Math.Min(zxid, Last)).Epoch));
        _synced = Math.Min(_synced, _log.Count);

        // No transaction has the zxid E|0: the last one before it is known when the disk is read, at once.
        if (zxid < Start)
            Start = new Zxid(zxid).Counter == 0 ? 0 : zxid;
    }

    public void OnAdopted(long snapshot)
    {
        _log.Clear();
        _synced = 0;
        Start = snapshot;
        _lost = null;
        HasGap = false;
    }

    /// <summary>The disk was read. It must have all that was synced. From now on, all that it has counts as synced.</summary>
    public void OnRead(SimServer host, (Zxid Start, Zxid Last, long Accepted, long Current) found)
    {
        if (found.Last.Value < LastSynced)
            simulation.ReportStep($"server {server} had 0x{LastSynced:x} on disk, but reads only up to {found.Last}");
        if (found.Accepted < AcceptedEpoch || found.Current < CurrentEpoch)
        {
            simulation.ReportStep(
                $"server {server} had the epochs {AcceptedEpoch} and {CurrentEpoch} on disk, now {found.Accepted} and {found.Current}");
        }

        if (found.Last.Epoch > found.Current || found.Current > found.Accepted)
            simulation.ReportStep(
                $"server {server} reads {found.Last}, epochs {found.Current} and {found.Accepted}, which are out of order");
        (AcceptedEpoch, CurrentEpoch) = (found.Accepted, found.Current);
        Start = found.Start.Value;
        if (found.Last.Value > _kept)
            _lost = null;
        _log.Clear();
        var files = new HistoryFiles(host.Disk, SimServer.Directory, host.LogDirectory, SimServer.MaxTxn);
        if (!files.Read(found.Start, found.Last, Take))
            simulation.ReportStep($"the log of server {server} lacks transactions between {found.Start} and {found.Last}");
        _synced = _log.Count;
    }

    private bool Take(Zxid zxid, ReadOnlySpan<byte> txn)
    {
        if (!simulation.Ledger.Entries.TryGetValue(zxid.Value, out var entry) || !txn.SequenceEqual(entry.Txn))
        {
            var reader = new JuteReader(txn);
            simulation.ReportStep($"server {server} reads {zxid} with other contents than were written: {TxnHeader.Read(ref reader)}");
            return false;
        }

        if (!HasGap)
            simulation.Ledger.OnLogged(server, zxid.Value, Last);
        _log.Add(zxid.Value);
        return true;
    }
}
