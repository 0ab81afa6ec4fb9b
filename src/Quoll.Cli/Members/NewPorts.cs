using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Core.Quorum;
using Quoll.Server.Config;
using Quoll.Server.Host;
using Quoll.Server.Ports;
using Quoll.Tools.StatusClient;

namespace Quoll.Cli.Members;

/// <summary>Finds out whether a server can open the ports of a new line or configuration.</summary>
internal static class NewPorts
{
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
        var added = ports.Where(port => !own.Contains(port.Number))
            .Select(port => $"{Member.InBrackets(port.Host)}:{port.Number}").ToList();
        var answers = await Task.WhenAll(
            added.Select(port => new FourLetterWord(Tls: null).AskAsync(port, null, stop)));
        return added.Where((_, index) => answers[index].Contact == Contact.Answered).Select(port => (moved.Id, port));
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
}
