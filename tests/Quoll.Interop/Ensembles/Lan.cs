using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Ensembles;

/// <summary>A rule of the packet filter of a place.</summary>
internal sealed record PacketRule(int Place, string Table);

/// <summary>
/// A private network on this machine. Each place is a network namespace; a bridge connects all of them and the test's clients. To cut one
/// direction between two places, the sender gets a wrong hardware address for the receiver: packets are lost without an error.
/// </summary>
internal sealed partial class Lan : IDisposable
{
    private const string Nobody = "02:00:00:00:00:01";

    // A network may outlive many later ones, so its subnet is used again only after its end.
    private static readonly ConcurrentQueue<int> FreeSubnets = new(Enumerable.Range(0, 16));

    // Part of the names of interfaces, which have at most 15 characters.
    private static int _made;
    private readonly string _name = $"q{Environment.ProcessId:x}-{Interlocked.Increment(ref _made):x}";
    private readonly string _subnet;
    private readonly int _places;
    private int? _slot;
    private int _rules;

    private Lan(int places)
    {
        _places = places;
        _slot = FreeSubnets.TryDequeue(out var free) ? free : throw new InvalidOperationException("no free subnet");
        _subnet = $"10.{128 + (Environment.ProcessId % 64)}.{(Environment.ProcessId / 64 % 16 * 16) + _slot}";
        AppDomain.CurrentDomain.ProcessExit += OnProcessExit;
    }

    /// <summary>Creates a network, or skips the test if that is not possible.</summary>
    public static Lan Create(int places)
    {
        Prerequisites.RequireNamespaces();
        RemoveLeftovers();
        var lan = new Lan(places);
        try
        {
            lan.Build();
            return lan;
        }
        catch (Exception e)
        {
            lan.Dispose();
            Assert.SkipWhen(e is NoNetworkException, $"this machine refuses network namespaces: {e.Message}");
            throw;
        }
    }

    public ServerPlace PlaceOf(int number) => new(IPAddress.Parse(AddressOf(number)), NamespaceOf(number));

    /// <summary>Drops all packets in one direction between two places. The other direction still works.</summary>
    public void CutWay(int from, int to) =>
        Ip("-n", NamespaceOf(from), "neigh", "replace", AddressOf(to), "lladdr", Nobody, "dev", "eth0", "nud", "permanent");

    public void HealWay(int from, int to) => TryIp("-n", NamespaceOf(from), "neigh", "del", AddressOf(to), "dev", "eth0");

    /// <summary>Cuts both directions between these places and all others. Clients still reach all places.</summary>
    public void Split(params int[] some) => ForEachPair(some, CutWay);

    public void Heal(params int[] some) => ForEachPair(some, HealWay);

    /// <summary>Removes the address of a place until <see cref="GiveAddress"/>.</summary>
    public void TakeAddress(int number) => Ip("-n", NamespaceOf(number), "address", "del", $"{AddressOf(number)}/24", "dev", "eth0");

    public void GiveAddress(int number) => Ip("-n", NamespaceOf(number), "address", "add", $"{AddressOf(number)}/24", "dev", "eth0");

    /// <summary>Drops all packets to a port of a place, as a firewall does.</summary>
    public void ClosePort(int number, int port) => AddRule(number, $"tcp dport {port}");

    /// <summary>Drops all packets of the current connections from or to these ports, as a firewall does that has lost its state.</summary>
    public void ForgetConnections(int number, params int[] ports)
    {
        var (_, open) = Run(["netns", "exec", NamespaceOf(number), "ss", "-Htn", "state", "established"]);
        foreach (Match ends in Connection().Matches(open))
        {
            var (near, far) = (ends.Groups["near"].Value, ends.Groups["far"].Value);
            if (ports.Any(port => near == $"{port}" || far == $"{port}"))
                AddRule(number, $"tcp sport {far} tcp dport {near}");
        }
    }

    /// <summary>Filters the packets that arrive at a place. The match and the verdict have nftables' syntax.</summary>
    public PacketRule AddRule(int number, string match, string verdict = "drop")
    {
        Prerequisites.Require("nft");
        var table = $"ip quoll{++_rules}";
        RunAt(number, "nft", $"add table {table}; add chain {table} in {{ type filter hook input priority 0; }}; "
            + $"add rule {table} in {match} counter {verdict}");
        return new PacketRule(number, table);
    }

    public bool HasMatched(PacketRule rule) => Counted().IsMatch(RunAt(rule.Place, "nft", $"list table {rule.Table}"));

    public void Remove(PacketRule rule) => RunAt(rule.Place, "nft", $"delete table {rule.Table}");

    /// <summary>The local ports of a place's connections to a port. The first has received most bytes.</summary>
    public int[] PortsTo(int number, int far) =>
    [
        .. from line in RunAt(number, "ss", "-HOtni", "state", "established", "dport", "=", $":{far}").Split('\n')
           let found = Received().Match(line)
           where found.Success
           orderby long.Parse(found.Groups["bytes"].Value, CultureInfo.InvariantCulture) descending
           select int.Parse(found.Groups["near"].Value, CultureInfo.InvariantCulture),
    ];

    /// <summary>Disconnects a place from the network, so that clients can't reach it either.</summary>
    public void Unplug(int number) => Ip("link", "set", PortOf(number), "down");

    public void Plug(int number) => Ip("link", "set", PortOf(number), "up");

    public void Dispose()
    {
        AppDomain.CurrentDomain.ProcessExit -= OnProcessExit;
        for (var number = 1; number <= _places; number++)
            TryIp("netns", "del", NamespaceOf(number));
        TryIp("link", "del", _name);
        if (_slot is { } slot)
            FreeSubnets.Enqueue(slot);
        _slot = null;
    }

    private string RunAt(int number, params string[] command) => Ip(["netns", "exec", NamespaceOf(number), .. command]);

    private string AddressOf(int number) => $"{_subnet}.{number}";

    private string NamespaceOf(int number) => $"quoll-{_name}-{number}";

    private string PortOf(int number) => $"{_name}-{number}";

    private void Build()
    {
        Ip("link", "add", _name, "type", "bridge");
        Ip("address", "add", $"{_subnet}.254/24", "dev", _name);
        Ip("link", "set", _name, "up");
        for (var number = 1; number <= _places; number++)
        {
            var place = NamespaceOf(number);
            Ip("netns", "add", place);
            Ip("link", "add", PortOf(number), "type", "veth", "peer", "name", "eth0", "netns", place);
            Ip("link", "set", PortOf(number), "master", _name, "up");
            GiveAddress(number);
            Ip("-n", place, "link", "set", "eth0", "up");
            Ip("-n", place, "link", "set", "lo", "up");
        }
    }

    private void ForEachPair(int[] some, Action<int, int> act)
    {
        foreach (var one in some)
        {
            foreach (var other in Enumerable.Range(1, _places).Except(some))
            {
                act(one, other);
                act(other, one);
            }
        }
    }

    private void OnProcessExit(object? sender, EventArgs e) => Dispose();

    // Removes the networks of test runs that were killed.
    private static void RemoveLeftovers()
    {
        foreach (Match left in Name().Matches(TryIp("netns", "list") + TryIp("-o", "link", "show", "type", "bridge")))
        {
            if (Directory.Exists($"/proc/{Convert.ToInt32(left.Groups["process"].Value, 16)}"))
                continue;
            if (left.Groups["place"].Success)
                TryIp("netns", "del", left.Value);
            else
                TryIp("link", "del", left.Value);
        }
    }

    private static string Ip(params string[] arguments)
    {
        var (code, said) = Run(arguments);
        return code == 0 ? said : throw new NoNetworkException($"ip {string.Join(' ', arguments)}: {said}");
    }

    private static string TryIp(params string[] arguments) => Run(arguments).Said;

    private static (int Code, string Said) Run(string[] arguments)
    {
        try
        {
            var ip = CommandRun.Of("ip", arguments);
            return (ip.ExitCode, ip.Output + ip.Errors);
        }
        catch (System.ComponentModel.Win32Exception e)
        {
            return (-1, e.Message);
        }
    }

    [GeneratedRegex(@"(?<place>quoll-)?\bq(?<process>[0-9a-f]+)-[0-9a-f]+(?(place)-[0-9]+)")]
    private static partial Regex Name();

    [GeneratedRegex(@":(?<near>\d+)\s+\S+:(?<far>\d+)\s*$", RegexOptions.Multiline)]
    private static partial Regex Connection();

    [GeneratedRegex(@":(?<near>\d+)\s.*\bbytes_received:(?<bytes>\d+)")]
    private static partial Regex Received();

    [GeneratedRegex("counter packets [1-9]")]
    private static partial Regex Counted();

    private sealed class NoNetworkException(string message) : Exception(message);
}
