using System.Diagnostics;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Compression;

/// <summary>Runs Clients/java/SnappyPipe.java, which is compiled once for all tests of a class.</summary>
public sealed class SnappyPipe : IAsyncLifetime
{
    private static readonly string Jar = Prerequisites.Jar("snappy-java");
    private static readonly Prerequisites Tools = new(Jar, "javac", "java");

    private readonly string _classes = Directory.CreateTempSubdirectory("snappy-pipe-").FullName;

    public async ValueTask InitializeAsync()
    {
        if (Tools.AreMet)
        {
            var source = Path.Combine(AppContext.BaseDirectory, "Clients", "java", "SnappyPipe.java");
            string[] arguments = [.. Java.Flags.Select(flag => "-J" + flag), "-cp", Jar, "-d", _classes, source];
            await RunAsync(new ProcessStartInfo("javac", arguments), []);
        }
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_classes, recursive: true);
        return ValueTask.CompletedTask;
    }

    /// <summary>Returns Java's output for the input; skips the test if snappy-java is not installed.</summary>
    /// <param name="direction">"c" to compress, "d" to decompress.</param>
    /// <param name="input">All of its standard input.</param>
    public Task<byte[]> RunAsync(string direction, byte[] input)
    {
        Tools.Require();
        string[] arguments = [.. Java.Flags, "-cp", $"{Jar}:{_classes}", "SnappyPipe", direction];
        return RunAsync(new ProcessStartInfo("java", arguments), input);
    }

    private static Task<byte[]> RunAsync(ProcessStartInfo start, byte[] input) =>
        Task.Run(() => CommandRun.Of(start, input).Success().Bytes);
}
