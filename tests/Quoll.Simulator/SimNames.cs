using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Quoll.Core.Quorum;
using Quoll.Hosting;
using Quoll.Protocol;

namespace Quoll.Simulator;

/// <summary>
/// The addresses of the machines, and the name servers, which may give old addresses or none. Each server remembers them with the code of
/// the real one.
/// </summary>
internal sealed class SimNames(Simulation simulation)
{
    private const string LoopbackOfDebian = "127.0.1.1";
    private readonly Dictionary<long, IPAddress> _addresses = simulation.Config.Members.Keys.ToDictionary(id => id, id => AddressOf(id, 0));
    private readonly Dictionary<long, NameMemory> _known = [];
    private Dictionary<long, IPAddress> _answers = [];
    private int _moves;

    /// <summary>No name server answers.</summary>
    public bool AreAway { get; set; }

    /// <summary>A server has started, and has resolved no name yet.</summary>
    public void OnStarted(SimServer server)
    {
        if (_answers.Count == 0)
            OnUpdated();
        _known[server.Id] = new NameMemory(LookUp, TimeProvider.System) { Start = lookUp => lookUp() };
    }

    /// <summary>
    /// A stopped server gets a new address, which only its own ensemble configuration has. The name servers still give
    /// the old one.
    /// </summary>
    public void Move(SimServer server)
    {
        _addresses[server.Id] = AddressOf(server.Id, ++_moves);
        simulation.Say($"{server.Id} moves to {_addresses[server.Id]}");
    }

    /// <summary>The name servers learn all current addresses.</summary>
    public void OnUpdated() => _answers = new Dictionary<long, IPAddress>(_addresses);

    /// <summary>The server that another one reaches at some addresses; null if there is none.</summary>
    public SimServer? Find(SimServer from, IEnumerable<string> hosts)
    {
        foreach (var address in hosts.SelectMany(host => Resolve(from, host)))
        {
            if (simulation.Servers.FirstOrDefault(server => ListensAt(server, address)) is { } found)
                return found;
        }

        return null;
    }

    /// <summary>True if a server can resolve these names, now or from memory.</summary>
    public bool Knows(SimServer server, IEnumerable<string> hosts) => hosts.All(host => Resolve(server, host).Length > 0);

    /// <summary>The election address that a server sends to the others, as they read it.</summary>
    public IReadOnlyList<(string Host, int Port)> AnnouncedBy(SimServer server)
    {
        var address = simulation.Config.Members[server.Id].Addresses[0];
        var hasMoved = !_addresses[server.Id].Equals(AddressOf(server.Id, 0));
        var host = IsLoopbackAtHome(server) ? LoopbackOfDebian : hasMoved ? $"{_addresses[server.Id]}" : address.Host;
        var message = new InitialMessage(server.Id, new MemberAddress(host, address.QuorumPort, address.ElectionPort).ForElections);
        return message.CallBackAt(_addresses[server.Id]);
    }

    // The lookup runs within the call.
    private IPAddress[] Resolve(SimServer server, string host) =>
        _known[server.Id].FindAsync(host, CancellationToken.None).Result;

    private IPAddress[] LookUp(string host) =>
        AreAway ? throw new SocketException((int)SocketError.TryAgain) : [_answers[NumberIn(host)]];

    private bool ListensAt(SimServer server, IPAddress address) => _addresses[server.Id].Equals(address)
        && (!IsLoopbackAtHome(server) || HiddenAddress.Is(
            IPAddress.Parse(LoopbackOfDebian), _addresses.Where(entry => entry.Key != server.Id).Select(entry => entry.Value)));

    private bool IsLoopbackAtHome(SimServer server) => simulation.Traits.OwnNameIsLoopback && server.Id == 1;

    private static IPAddress AddressOf(long server, int moves) => new([10, 0, (byte)moves, (byte)server]);

    // Names end with the id of the server. Another ensemble may have had other names for the same machines.
    private static long NumberIn(string host) =>
        long.Parse(host.AsSpan(host.AsSpan().LastIndexOfAnyExceptInRange('0', '9') + 1), CultureInfo.InvariantCulture);
}
