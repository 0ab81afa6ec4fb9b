using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Server.Host;
using Quoll.Server.Ports;

namespace Quoll.Cli.Members;

/// <summary>Finds out whether a server can open the ports of a new line or configuration.</summary>
internal static class NewPorts
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>True if a program on this machine listens on a client port of the configuration.</summary>
    public static bool IsClientPortTaken(ServerConfig config)
    {
        try
        {
            new PortReservation(new PortPlan(config, NullLogger.Instance).ForClients()).Dispose();
            return false;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.AddressAlreadyInUse;
        }
    }

    /// <summary>Returns the addresses in the new line of a server at which another program listens.</summary>
    /// <param name="moved">The new line.</param>
    /// <param name="before">The current list, which has this server.</param>
    /// <param name="stop">Cancels the search.</param>
    public static async Task<IEnumerable<(long Server, string Address)>> TakenAsync(
        Member moved, EnsembleConfig before, CancellationToken stop)
    {
        // The server's host may get another name, and servers on one machine may exchange their ports.
        var old = before.Members[moved.Id];
        var own = PortsOf(old).Select(port => port.Number).ToHashSet();

        // If the old line has no port for clients, the new one may name the port that the server has already.
        var ports = PortsOf(old.ClientPort is null ? moved with { ClientPort = null } : moved)
            .Except(before.Members.Values.SelectMany(PortsOf));
        var taken = new List<(long, string)>();
        foreach (var (host, number) in ports.Where(port => !own.Contains(port.Number)))
        {
            if (await AcceptsAsync(host, number, stop))
                taken.Add((moved.Id, $"{Member.InBrackets(host)}:{number}"));
        }

        return taken;
    }

    private static IEnumerable<(string Host, int Number)> PortsOf(Member member)
    {
        foreach (var address in member.Addresses)
        {
            yield return (address.Host, address.QuorumPort);
            yield return (address.Host, address.ElectionPort);
        }

        if (member.ClientPort is { } port)
            yield return (member.Addresses[0].Host, port);
    }

    private static async Task<bool> AcceptsAsync(string host, int port, CancellationToken stop)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(Timeout);
        try
        {
            var addresses = await HostAddresses.OfAsync(host, timeout.Token);
            var (stream, _) = await AddressRace.OpenAsync(addresses, port, AddressRace.Delay, timeout.Token);
            await stream.DisposeAsync();
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            return false;
        }
    }
}
