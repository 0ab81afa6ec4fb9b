using System.Diagnostics;
using System.Net;

namespace Quoll.Interop.Servers;

/// <summary>Where a server runs: at an address of this machine, which may be that of a network namespace.</summary>
internal sealed record ServerPlace(IPAddress Address, string? Namespace = null)
{
    public static ServerPlace Loopback { get; } = new(IPAddress.Loopback);

    /// <summary>The port for clients; null for any free one.</summary>
    public int? Port { get; init; }

    /// <summary>Returns the command that starts a program there. The program keeps the process id of this command.</summary>
    public ProcessStartInfo Enter(ProcessStartInfo command) => Namespace is null
        ? command
        : new ProcessStartInfo("ip", ["netns", "exec", Namespace, command.FileName, .. command.ArgumentList]);
}
