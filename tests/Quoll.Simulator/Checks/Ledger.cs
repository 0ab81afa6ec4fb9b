using Quoll.Core.Election;
using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Simulator.Checks;

/// <summary>A transaction, the time at which a server first wrote it to disk, and the transaction before it in the log.</summary>
internal sealed class LedgerEntry(byte[] txn, long time)
{
    public byte[] Txn { get; } = txn;

    public long Time { get; } = time;

    public long? Previous { get; set; }
}

/// <summary>
/// All that the servers did together: every transaction, the one before it in the logs, and the order of commits. These checks cost only a
/// few look-ups, so they run at every step. <c>docs/internals/simulator.md</c> lists the invariants I1 to I13.
/// </summary>
internal sealed class Ledger(Simulation simulation)
{
    /// <summary>
    /// The time (µs) by which a session may expire too early: pings that reach a server while it is cut off from its leader do not count.
    /// </summary>
    private const long Slack = 2_500_000;

    private readonly Dictionary<long, LedgerEntry> _entries = [];
    private readonly List<long> _committed = [];
    private readonly HashSet<long> _isCommitted = [0];

    public IReadOnlyDictionary<long, LedgerEntry> Entries => _entries;

    /// <summary>The committed transactions, in order.</summary>
    public IReadOnlyList<long> Committed => _committed;

    public long LastCommitted => _committed.Count > 0 ? _committed[^1] : 0;

    /// <summary>
    /// The leader of each epoch, in which of its roles, and the last transaction of the history that the epoch began with.
    /// </summary>
    public Dictionary<long, (string Role, long Initial)> Epochs { get; } = [];

    /// <summary>
    /// Returns the last transaction of the history that a zxid stands for. A tree that was sent before the first transaction of an epoch
    /// has the zxid <c>E|0</c>, which is no transaction.
    /// </summary>
    public long LastOf(long number)
    {
        while (new Zxid(number) is { Counter: 0 } epoch && Epochs.TryGetValue(epoch.Epoch, out var led))
            number = led.Initial;
        return number;
    }

    /// <summary>
    /// The time at which a serving server last received something from each session, and the last such time that followed so long a silence
    /// that the session's end may have been under way.
    /// </summary>
    private readonly Dictionary<long, (long Time, long Late, int Timeout)> _heard = [];

    public SessionPromises Promises { get; } = new(simulation);

    /// <summary>The time at which the end of each session was committed.</summary>
    public Dictionary<long, long> Closed { get; } = [];

    /// <summary>A serving server has received a request or a ping of a session.</summary>
    public void OnReceived(long session, int timeout)
    {
        var now = simulation.Now;
        var isLate = !_heard.TryGetValue(session, out var before) || now - before.Time >= LeastSilence(timeout);
        _heard[session] = (now, isLate ? now : before.Late, timeout);
    }

    /// <summary>A server writes a transaction to its disk. No two transactions may have the same zxid (I2).</summary>
    public void OnProposed(long server, long zxid, ReadOnlySpan<byte> txn)
    {
        if (_entries.TryGetValue(zxid, out var known))
        {
            if (!txn.SequenceEqual(known.Txn))
                simulation.ReportStep($"0x{zxid:x} is a different transaction on server {server} than before");
            return;
        }

        _entries.Add(zxid, new LedgerEntry(txn.ToArray(), simulation.Now));
        CheckExpiry(txn);
    }

    /// <summary>
    /// A transaction follows another in a log. There must be no gap (I8), and it must follow the same one in all logs, so that two logs
    /// that end with the same transaction are equal (I1).
    /// </summary>
    public void OnLogged(long server, long zxid, long previous)
    {
        var (next, last) = (new Zxid(zxid), new Zxid(previous));
        if (next.Epoch == last.Epoch ? next != last.Next : next.Epoch < last.Epoch || next.Counter != 1)
            simulation.ReportStep($"server {server} logs {next} after {last}");
        if (!_entries.TryGetValue(zxid, out var entry))
            simulation.ReportStep($"server {server} has {next} on disk, which no server wrote");
        else if (entry.Previous is { } other && other != LastOf(previous))
            simulation.ReportStep($"{next} follows 0x{other:x} in one log, but {last} in that of server {server}");
        else
            entry.Previous = LastOf(previous);
    }

    public bool IsCommitted(long zxid) => _isCommitted.Contains(zxid);

    /// <summary>True if the history that ends with <paramref name="history"/> includes <paramref name="zxid"/>.</summary>
    public bool Includes(long history, long zxid)
    {
        while (history > zxid && _entries.TryGetValue(history, out var entry) && entry.Previous is { } previous)
            history = previous;
        return history == zxid;
    }

    /// <summary>
    /// A serving server has applied all up to this transaction, or sends its commit to others. Served histories must be prefixes of each
    /// other (I1), and be on the disks of a quorum (I3).
    /// </summary>
    public void OnCommitted(long server, long number, string how)
    {
        var zxid = LastOf(number);
        if (_isCommitted.Contains(zxid) || simulation.HasOperator)
            return;
        if (zxid < LastCommitted || !Includes(zxid, LastCommitted))
        {
            simulation.ReportStep($"server {server} {how} 0x{zxid:x}, whose history lacks 0x{LastCommitted:x}, which was committed");
            return;
        }

        var first = _committed.Count;
        for (var each = zxid; each > (first > 0 ? _committed[first - 1] : 0); each = _entries[each].Previous!.Value)
            _committed.Add(each);
        _committed.Reverse(first, _committed.Count - first);
        for (var i = first; i < _committed.Count; i++)
            OnFirstCommitted(_committed[i]);
        CheckQuorum($"server {server} {how} it");
    }

    /// <summary>
    /// All that is committed must be on the disks of a quorum (I3). Checked after each commit, and when a disk loses transactions.
    /// </summary>
    public void CheckQuorum(string when)
    {
        var holders = simulation.Servers.Where(
            server => simulation.Voters.Contains(server.Id) && server.Mirror.Counts(LastCommitted));
        if (!simulation.IsQuorum(holders.Select(server => server.Id)))
        {
            var names = string.Join(", ", holders.Select(server => server.Id));
            simulation.ReportStep($"0x{LastCommitted:x} is committed, but only on the disks of servers [{names}] ({when})");
        }
    }

    /// <summary>Returns the leader that serves; null if there is none, or if several servers claim to lead.</summary>
    public SimServer? Leader()
    {
        var leaders = simulation.Servers.Where(server => server.Peer is { State: ServerState.Leading, Serves: true }).ToList();
        return leaders.Count == 1 ? leaders[0] : null;
    }

    private void OnFirstCommitted(long zxid)
    {
        _isCommitted.Add(zxid);
        var reader = new JuteReader(_entries[zxid].Txn);
        var header = TxnHeader.Read(ref reader);
        if (header is { Type: (int)OpCode.CloseSession, Cxid: 0 })
            Promises.OnExpired(header.ClientId, _entries[zxid].Time);
        if (header.Type == (int)OpCode.CloseSession)
            Closed.TryAdd(header.ClientId, simulation.Now);
        else if (header.Type == (int)OpCode.Reconfig)
            simulation.OnReconfigured(EnsembleConfig.Parse(SetDataTxn.Read(ref reader).Data.ToString())!);
    }

    private static long LeastSilence(int timeout) => (timeout * 1000L) - Slack;

    // No server may expire a session that sent something recently. Servers round the timeout up. The slack is for pings that reached a
    // server while it was cut off from its leader.
    private void CheckExpiry(ReadOnlySpan<byte> txn)
    {
        var reader = new JuteReader(txn);
        var header = TxnHeader.Read(ref reader);
        if (header.Type != (int)OpCode.CloseSession || header.Cxid != 0 || !_heard.TryGetValue(header.ClientId, out var heard)
            || simulation.Now - heard.Late < Slack)
            return;
        var silent = simulation.Now - heard.Time;
        if (silent < LeastSilence(heard.Timeout))
            simulation.ReportStep($"session 0x{header.ClientId:x} expires after {silent / 1000} ms of silence, not {heard.Timeout}");
    }
}
