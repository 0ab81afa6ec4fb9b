using System.Globalization;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Faults;

/// <summary>The server and the duration for tests of the order of replies. The nightly tier sets both.</summary>
internal static class OrderRun
{
    /// <summary>The least duration of a test. After a change of the server's threads, use some minutes.</summary>
    public static TimeSpan Time { get; } = TimeSpan.FromMinutes(double.Parse(
        Environment.GetEnvironmentVariable("QUOLL_READ_MINUTES") ?? "0", CultureInfo.InvariantCulture));

    /// <summary>
    /// With <c>QUOLL_SEND_DELAY</c>, each send returns so many microseconds late. Other threads then run in the short
    /// time between a send and the next turn.
    /// </summary>
    public static async Task<ServerProcess> StartAsync(Transport transport)
    {
        string[] settings = [transport.Setting, "nio.numSelectorThreads=4", "forceSync=no"];
        if (Environment.GetEnvironmentVariable("QUOLL_SEND_DELAY") is not { } delay)
            return await ServerProcess.StartAsync(ServerKind.Quoll, settings);
        Prerequisites.Require("strace");
        string[] program =
        [
            "strace", "--daemonize", "--follow-forks", "--seccomp-bpf", "--output=/dev/null", "--trace=sendto,sendmsg",
            $"--inject=sendto,sendmsg:delay_exit={delay}", ServerCommand.QuollProgram,
        ];
        var server = ServerProcess.Create(ServerKind.Quoll, ServerPlace.Loopback with { Program = program });
        server.Configure(settings);
        await server.StartAsync();
        return server;
    }
}
