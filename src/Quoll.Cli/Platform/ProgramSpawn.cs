using System.ComponentModel;
using System.Runtime.Versioning;
using System.Text;

namespace Quoll.Cli.Platform;

/// <summary>Starts a program with <c>posix_spawn</c>, by the rules of <c>execvp</c>.</summary>
/// <remarks>
/// .NET's <c>Process</c> cannot pass another name than the file's path, or a variable that is not UTF-8, and its
/// children ignore SIGPIPE. The signal mask, the ignored signals, the limits, the umask and the caller's descriptors
/// pass on by themselves, apart from what the runtime changes before <c>Main</c>. It always ignores SIGPIPE. Unless
/// this program is native, the runtime also handles an ignored SIGTERM, and raises the soft limit of open files.
/// </remarks>
[SupportedOSPlatform("linux")]
internal static class ProgramSpawn
{
    private const string Shell = "/bin/sh";
    private const int NoProgramFormat = 8;
    private const int AccessDenied = 13;
    private const short RestoresSignals = 0x4;
    private const short BeginsSession = 0x80;

    /// <summary>SIGPIPE (13), and glibc's own signals 32 and 33, which its <c>posix_spawn</c> would ignore.</summary>
    private const ulong RestoredSignals = (1UL << 12) | (1UL << 31) | (1UL << 32);

    /// <returns>The id of the new process.</returns>
    /// <exception cref="Win32Exception">None of the files can be executed.</exception>
    public static int Start(ProgramStart start)
    {
        var variables = start.AllVariables();
        var flags = (short)(RestoresSignals | (start.Session == ProgramSession.Own ? BeginsSession : 0));
        var error = ProcessCalls.NoSuchFile;
        foreach (var file in start.Files)
        {
            error = TryStart(file, Encode(start.Words), variables, flags, out var id);

            // A file without #! is a script for the shell.
            if (error == NoProgramFormat)
                error = TryStart(Shell, Encode([Shell, file, .. start.Words[1..]]), variables, flags, out id);
            if (error == 0)
                return id;
            if (error is not (ProcessCalls.NoSuchFile or AccessDenied))
                break;
        }

        throw new Win32Exception(error);
    }

    private static byte[][] Encode(string[] words) => Array.ConvertAll(words, word => Encoding.UTF8.GetBytes(word));

    // Returns 0, or the error's number.
    private static unsafe int TryStart(string file, byte[][] words, byte[][] variables, short flags, out int id)
    {
        // A posix_spawnattr_t has 336 bytes, and a sigset_t 128. The three calls cannot fail with these values.
        Span<ulong> attributes = stackalloc ulong[64];
        var signals = new ulong[16];
        signals[0] = RestoredSignals;
        _ = ProcessCalls.InitializeSpawn(attributes);
        _ = ProcessCalls.SetSpawnFlags(attributes, flags);
        _ = ProcessCalls.SetSpawnDefaultSignals(attributes, signals);

        fixed (byte* wordText = Join(words), variableText = Join(variables))
        {
            return ProcessCalls.Spawn(
                out id, file, 0, attributes, Addresses(words, wordText), Addresses(variables, variableText));
        }
    }

    private static byte[] Join(byte[][] strings) => [.. strings.SelectMany(bytes => bytes.Append((byte)0))];

    // A null pointer ends the list.
    private static unsafe nint[] Addresses(byte[][] strings, byte* joined)
    {
        var addresses = new nint[strings.Length + 1];
        for (var at = 0; at < strings.Length; at++)
        {
            addresses[at] = (nint)joined;
            joined += strings[at].Length + 1;
        }

        return addresses;
    }
}
