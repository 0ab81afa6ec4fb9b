using System.Buffers.Binary;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Simulator.Checks;

/// <summary>
/// An answer promises a client that its session lives for its timeout, counted from the time at which the client sent
/// the request. No expiry may be committed before that (I10). Only servers with a lease promise this, and only if their
/// clocks run at one speed.
/// </summary>
internal sealed class SessionPromises(Simulation simulation)
{
    /// <summary>In microseconds: servers count whole milliseconds.</summary>
    private const long Rounding = 3_000;

    private readonly Dictionary<long, (long Until, long Server)> _promised = [];
    private readonly Dictionary<long, long> _expired = [];

    /// <summary>The number of sessions that have expired after a promise.</summary>
    public int Checked => _expired.Keys.Count(_promised.ContainsKey);

    public ReportedSessions Reported { get; } = new(simulation);

    /// <summary>The expiry of a session is committed.</summary>
    public void OnExpired(long session, long proposedAt)
    {
        Reported.OnExpired(session, proposedAt + Rounding);

        // A leader that grants no leases does not wait for those of its predecessor.
        if (simulation.Ledger.Leader() is { } leader && !Slow.Neighbours.GrantsLeases(leader))
            return;
        _expired.TryAdd(session, simulation.Now);
        Check(session);
    }

    /// <summary>Begins to watch a connection, whose client sends its ConnectRequest now.</summary>
    public Line Watch(SimServer server) => new(this, simulation, server);

    private void OnPromised(long session, long until, SimServer server)
    {
        Reported.OnAnswered(session, until, server);
        if (server.Options.LeaderTimeout == 0 || simulation.Traits.ClocksDiffer
            || !simulation.Neighbours.NeedsLease(server))
            return;
        if (until > _promised.GetValueOrDefault(session).Until)
            _promised[session] = (until, server.Id);
        Check(session);
    }

    private void Check(long session)
    {
        if (!_expired.TryGetValue(session, out var at) || !_promised.TryGetValue(session, out var promise))
            return;
        var early = promise.Until - at;
        if (early > Rounding)
        {
            simulation.ReportStep(
                $"session 0x{session:x} expires {early / 1000} ms before the promise of server {promise.Server} ends");
        }
    }

    /// <summary>Matches the answers on one connection to their requests.</summary>
    internal sealed class Line(SessionPromises promises, Simulation simulation, SimServer server)
    {
        private readonly List<(int Xid, long SentAt)> _open = [];
        private readonly long _connectedAt = simulation.Now;
        private long? _session;
        private long _timeout;

        public void OnSent(byte[] request) => _open.Add((BinaryPrimitives.ReadInt32BigEndian(request), simulation.Now));

        public void OnReceived(byte[] frame)
        {
            var reader = new JuteReader(frame);
            if (_session is null)
                OnConnected(ref reader);
            else
                OnReply(ReplyHeader.Read(ref reader));
        }

        // A server without a leader promises nothing.
        private void OnConnected(ref JuteReader reader)
        {
            var response = ConnectResponse.Read(ref reader);
            var isReadOnly = !reader.AtEnd && reader.ReadBool();
            (_session, _timeout) = (response.SessionId, isReadOnly ? 0 : response.Timeout * 1000L);
            Promise(_connectedAt);
        }

        private void OnReply(ReplyHeader header)
        {
            var index = _open.FindIndex(request => request.Xid == header.Xid);
            if (index < 0)
                return;
            if ((ErrorCode)header.Error is not (ErrorCode.SessionExpired or ErrorCode.SessionMoved))
                Promise(_open[index].SentAt);
            _open.RemoveAt(index);
        }

        private void Promise(long sentAt)
        {
            if (_timeout > 0)
                promises.OnPromised(_session!.Value, sentAt + _timeout, server);
        }
    }
}
