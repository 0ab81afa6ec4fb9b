using System.Net;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Ensembles;

/// <summary>The servers and settings of an ensemble.</summary>
internal sealed record EnsemblePlan(params ServerKind[] Voters)
{
    /// <summary>Their numbers follow those of the voters.</summary>
    public ServerKind[] Observers { get; init; } = [];

    /// <summary>The id of the server that leads first, above half of the voters; null for any.</summary>
    public int? Leader { get; init; }

    /// <summary>One of the sets of <see cref="Timeouts"/>.</summary>
    public string[] Timing { get; init; } = Timeouts.Patient;

    /// <summary>Settings that override or extend the defaults.</summary>
    public string[] Settings { get; init; } = [];

    /// <summary>Further settings of a server, by its number.</summary>
    public Func<int, string[]> OwnSettings { get; init; } = _ => [];

    /// <summary>The environment variables of a server, by its number.</summary>
    public Func<int, IReadOnlyDictionary<string, string>?> Environment { get; init; } = _ => null;

    /// <summary>The network of the servers; null for loopback.</summary>
    public Lan? Lan { get; init; }

    /// <summary>Followers serve observers. Each server has its own address, because all use the same port for observers.</summary>
    public bool FollowersServeObservers { get; init; }

    /// <summary>Each server's line ends with its address for clients, as the console needs it.</summary>
    public bool NamesClientPorts { get; init; }

    /// <summary>The address of a server, by its number; null for the usual ones.</summary>
    public Func<int, ServerPlace>? Places { get; init; }

    /// <summary>The host names in the <c>server.N</c> entries; null for the servers' addresses.</summary>
    public string[]? Hosts { get; init; }

    /// <summary>Relays between the servers; null for direct connections.</summary>
    public RelaySet? Relays { get; init; }

    /// <summary>Quoll servers with <see cref="Timeouts.Patient"/>.</summary>
    public static EnsemblePlan Of(int voters, params string[] settings) =>
        new([.. Enumerable.Repeat(ServerKind.Quoll, voters)]) { Settings = settings };

    /// <summary>Quoll servers with <see cref="Timeouts.Failover"/>.</summary>
    public static EnsemblePlan Failover(int voters, params string[] settings) =>
        Of(voters, settings) with { Timing = Timeouts.Failover };

    /// <summary>Quoll servers with <see cref="Timeouts.Quick"/>.</summary>
    public static EnsemblePlan Quick(int voters, params string[] settings) =>
        Of(voters, settings) with { Timing = Timeouts.Quick };

    /// <summary>Creates a server without starting it.</summary>
    public ServerProcess Create(int number) => ServerProcess.Create(
        number <= Voters.Length ? Voters[number - 1] : Observers[number - 1 - Voters.Length], PlaceOf(number), Environment(number));

    public IEnumerable<string> Merge(IEnumerable<string> usual) => Override([.. Timing, .. usual], Settings);

    private ServerPlace? PlaceOf(int number) => FollowersServeObservers
        ? new ServerPlace(IPAddress.Parse($"127.0.7.{number}"))
        : Lan?.PlaceOf(number) ?? Places?.Invoke(number);

    private static IEnumerable<string> Override(IEnumerable<string> usual, string[] own) =>
        usual.Where(line => !own.Any(other => other.Split('=')[0] == line.Split('=')[0])).Concat(own);
}
