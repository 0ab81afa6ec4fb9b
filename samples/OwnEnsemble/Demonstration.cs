using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Threading.Channels;

namespace OwnEnsemble;

/// <summary>
/// Starts three copies of this program, kills the one that runs the job, and waits until another does.
/// </summary>
internal sealed class Demonstration(string address, string directory)
{
    private const int InvoicesToShow = 3;
    private static readonly int[] Ids = [1, 2, 3];
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly Dictionary<int, Process> _copies = [];
    private readonly Channel<(int Copy, string? Line)> _output = Channel.CreateUnbounded<(int, string?)>();

    /// <param name="address">A name or address of this machine, at which the copies take ports 2191 to 2199.</param>
    public static async Task RunAsync(string address)
    {
        var directory = Directory.CreateTempSubdirectory("quoll-demo-");
        var demonstration = new Demonstration(address, directory.FullName);
        using var stop = new CancellationTokenSource(Patience);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        try
        {
            await demonstration.ShowAsync(stop.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or EndOfStreamException)
        {
            await Console.Error.WriteLineAsync($"The demonstration has not finished. {e.Message}");
            Environment.ExitCode = 1;
        }
        finally
        {
            demonstration._copies.Keys.ToList().ForEach(demonstration.Kill);
            directory.Delete(recursive: true);
        }

        void Stop(PosixSignalContext context)
        {
            context.Cancel = true;
            stop.Cancel();
        }
    }

    private async Task ShowAsync(CancellationToken stop)
    {
        Console.WriteLine("Starting three copies, each with a server inside.");
        Array.ForEach(Ids, Start);
        var first = await ShowInvoicesAsync(stop);
        Console.WriteLine($"Killing copy {first}. Its leadership ends with its session, after about 5 seconds.");
        Kill(first);
        Console.WriteLine($"Copy {await ShowInvoicesAsync(stop)} has taken over the job.");
    }

    // Returns the copy that has written the last one.
    private async Task<int> ShowInvoicesAsync(CancellationToken stop)
    {
        for (var shown = 0; ;)
        {
            var (copy, line) = await _output.Reader.ReadAsync(stop);
            if (!_copies.ContainsKey(copy))
                continue;
            Console.WriteLine($"copy {copy}: {line ?? throw new EndOfStreamException($"Copy {copy} has ended.")}");
            if (line.StartsWith("invoice ", StringComparison.Ordinal) && ++shown == InvoicesToShow)
                return copy;
        }
    }

    private void Start(int id)
    {
        // On separate machines, each copy finds its id by its address. Here they all have the same one.
        var data = Directory.CreateDirectory(Path.Combine(directory, $"{id}")).FullName;
        File.WriteAllText(Path.Combine(data, "myid"), $"{id}");
        string[] arguments =
        [
            .. Path.GetFileName(Environment.ProcessPath) == "dotnet" ? Environment.GetCommandLineArgs()[..1] : [],
            $"--Quoll:dataDir={data}", $"--Quoll:clientPortAddress={address}", $"--Quoll:clientPort={2190 + id}",
            .. Ids.Select(each => $"--Quoll:server.{each}={address}:{2193 + each}:{2196 + each}"),
            "--ZooKeeper:SessionTimeout=00:00:05", "--Logging:LogLevel:Default=Error", "--environment=Production",
            "--urls=http://127.0.0.1:0", $"--contentRoot={AppContext.BaseDirectory}",
        ];
        var copy = _copies[id] =
            Process.Start(new ProcessStartInfo(Environment.ProcessPath!, arguments) { RedirectStandardOutput = true })!;
        copy.OutputDataReceived += (_, read) => _output.Writer.TryWrite((id, read.Data));
        copy.BeginOutputReadLine();
    }

    private void Kill(int id)
    {
        using var copy = _copies[id];
        _copies.Remove(id);
        copy.Kill();
        copy.WaitForExit();
    }
}
