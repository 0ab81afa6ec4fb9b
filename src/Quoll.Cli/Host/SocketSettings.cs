using System.Globalization;

namespace Quoll.Cli;

/// <summary>
/// Sets how .NET's sockets process received data. .NET reads these environment variables when the first socket is created. Values that the
/// user has set remain.
/// </summary>
internal static class SocketSettings
{
    private const string ThreadCount = "DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT";
    private const string Inline = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";
    private static readonly bool IsCountGiven = Environment.GetEnvironmentVariable(ThreadCount) is not null;

    public static void Apply()
    {
        // The thread that waits for sockets processes the data itself, instead of waking another one. This halves the time of a round trip,
        // and uses less CPU. The work is short, because nothing in a server blocks.
        if (Environment.GetEnvironmentVariable(Inline) is null)
            Environment.SetEnvironmentVariable(Inline, "1");
        UseThreads(1);
    }

    /// <summary>Keeps all work off the thread that waits for sockets, so that the work may wait for another socket.</summary>
    public static void AllowBlocking() => Environment.SetEnvironmentVariable(Inline, "0");

    /// <summary>Sets the number of threads that wait for sockets.</summary>
    public static void UseThreads(int threads)
    {
        if (!IsCountGiven)
            Environment.SetEnvironmentVariable(ThreadCount, threads.ToString(CultureInfo.InvariantCulture));
    }
}
