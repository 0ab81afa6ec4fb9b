using System.Net;
using Microsoft.AspNetCore.Connections;
using Quoll.Core;
using Quoll.Server.Ports;

namespace Quoll.Server.Peers;

/// <summary>
/// The IP addresses that members have reported on the election port. They are newer than those of a name server, which
/// may cache an answer. They only decide where this server connects, and prove nothing about whoever answers there.
/// Any thread may call this class.
/// </summary>
internal sealed class ReportedAddresses(long self, MemberList members)
{
    /// <summary>The time (ms) for which an address is used without an open connection with its server.</summary>
    public const int Lifetime = 5_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<long, Entry> _entries = [];
    private readonly Dictionary<long, CancellationTokenSource> _changes = [];

    private enum Origin
    {
        ThirdServer,
        Knock,
        OpenConnection,
    }

    /// <summary>The election ports that this server has opened.</summary>
    public IReadOnlyList<Port> OwnPorts { get; set; } = [];

    /// <summary>False if no member has a host name, or if the other end is on this machine, as a sidecar is.</summary>
    public bool AreExchangedOn(ConnectionContext connection)
    {
        var (local, remote) = (AddressOf(connection.LocalEndPoint), AddressOf(connection.RemoteEndPoint));
        return IsRoutable(remote) && !remote.Equals(local) && members.Members.Keys.Any(HasName);
    }

    /// <summary>This server's report for a connection; null if none is sent there.</summary>
    public AddressReport? ReportFor(ConnectionContext connection)
    {
        if (!AreExchangedOn(connection))
            return null;
        var local = AddressOf(connection.LocalEndPoint);
        var listens = OwnPorts.Any(port => port.Address is not { } bound || IsWildcard(bound) || bound.Equals(local));
        lock (_gate)
            return new AddressReport(self, listens ? local : IPAddress.IPv6Any, [.. Connected()]);
    }

    /// <summary>
    /// Takes the report after a knock. Returns true if the open connection with the sender leads to another address.
    /// That holds for each repeated knock, too, because the first one may come too early to close the connection.
    /// </summary>
    public bool OnKnock(ConnectionContext knock, AddressReport report, ConnectionContext? open, Instant now)
    {
        if (!IsDirect(knock, report) || !HasName(report.Sender))
            return false;
        Set(report.Sender, new Entry(report.Own, Origin.Knock, knock, now));
        return open is not null && !report.Own.Equals(AddressOf(open.RemoteEndPoint));
    }

    /// <summary>Takes the report in a notification. Returns the third servers whose addresses are new.</summary>
    public List<long> OnNotification(ConnectionContext connection, AddressReport report, Instant now)
    {
        var changed = new List<long>();
        if (!IsDirect(connection, report))
            return changed;
        Set(report.Sender, new Entry(report.Own, Origin.OpenConnection, connection, now));
        foreach (var (server, address) in report.Others.DistinctBy(row => row.Server))
        {
            if (IsRoutable(address) && Set(server, new Entry(address, Origin.ThirdServer, connection, now)))
                changed.Add(server);
        }

        return changed;
    }

    /// <summary>Forgets the address of a server that has disconnected, because another machine may get it.</summary>
    public void OnClosed(long server, ConnectionContext connection)
    {
        lock (_gate)
        {
            if (_entries.GetValueOrDefault(server)?.Connection == connection)
                _entries.Remove(server);
        }
    }

    public DialHints HintsFor(long server, Instant now)
    {
        if (!HasName(server))
            return DialHints.None;
        lock (_gate)
        {
            if (!_changes.TryGetValue(server, out var change))
                _changes[server] = change = new CancellationTokenSource();
            var taken = Connected().Where(other => other.Server != server && PortOf(other.Server) == PortOf(server));
            return new DialHints(Find(server, now)?.Address, [.. taken.Select(other => other.Address)], change.Token);
        }
    }

    private static IPAddress AddressOf(EndPoint? end) =>
        end is IPEndPoint { Address: var address } ? AddressReport.Unmapped(address) : IPAddress.IPv6Any;

    private static bool IsWildcard(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static bool IsRoutable(IPAddress address) =>
        !(IsWildcard(address) || IPAddress.IsLoopback(address) || address.IsIPv6LinkLocal);

    // Behind a proxy or NAT, the two ends see different addresses, and either one may lead to another server here.
    private bool IsDirect(ConnectionContext connection, AddressReport report) => AreExchangedOn(connection)
        && members.Members.ContainsKey(report.Sender) && report.Own.Equals(AddressOf(connection.RemoteEndPoint));

    // With several addresses in a line, it is unknown whose ports belong to the reported one.
    private bool HasName(long server) =>
        members.Members.GetValueOrDefault(server)?.Addresses is [var only] && !IPAddress.TryParse(only.Host, out _);

    private int? PortOf(long server) => members.Members.GetValueOrDefault(server)?.Addresses[0].ElectionPort;

    private IEnumerable<(long Server, IPAddress Address)> Connected() =>
        from entry in _entries
        where entry.Value.Origin == Origin.OpenConnection
        select (entry.Key, entry.Value.Address);

    private Entry? Find(long server, Instant now) =>
        _entries.TryGetValue(server, out var entry) && entry.IsValid(now) ? entry : null;

    private bool Set(long server, Entry entry)
    {
        if (server == self || !HasName(server))
            return false;
        lock (_gate)
        {
            // A third server never overrules the server itself, but a knock from a new address overrules a connection.
            var known = Find(server, entry.ReportedAt);
            var isSame = entry.Address.Equals(known?.Address);
            if (entry.Origin < known?.Origin && (isSame || entry.Origin == Origin.ThirdServer))
                return false;
            _entries[server] = entry;
            if (!isSame && _changes.Remove(server, out var change))
                _ = change.CancelAsync();
            return !isSame;
        }
    }

    private sealed record Entry(IPAddress Address, Origin Origin, ConnectionContext Connection, Instant ReportedAt)
    {
        public bool IsValid(Instant now) => Origin == Origin.OpenConnection || now - ReportedAt < Lifetime;
    }
}
