using System.Diagnostics;
using System.Net;

namespace Quoll.Interop.Servers;

/// <summary>Where a server runs: at an address of this machine, which may be that of a network namespace.</summary>
internal sealed record ServerPlace(IPAddress Address, string? Namespace = null)
{
    public static ServerPlace Loopback { get; } = new(IPAddress.Loopback);

    /// <summary>The port for clients; null for any free one.</summary>
    public int? Port { get; init; }

    /// <summary>The words that replace the program's name, such as a wrapper and its program; null for none.</summary>
    public string[]? Program { get; init; }

    /// <summary>Returns the command that starts a program there. The program keeps the process id of this command.</summary>
    public ProcessStartInfo Enter(ProcessStartInfo command)
    {
        if (Program is [var program, .. var arguments])
            command = new ProcessStartInfo(program, [.. arguments, .. command.ArgumentList]);
        return Namespace is null
            ? command
            : new ProcessStartInfo("ip", ["netns", "exec", Namespace, command.FileName, .. command.ArgumentList]);
    }
}
