using System.Diagnostics;
using System.Text;

namespace Quoll.TestKit;

/// <summary>The result of a program that has run to its end.</summary>
internal sealed record CommandRun(string Command, int ExitCode, byte[] Bytes, string Errors)
{
    public string Output => Encoding.UTF8.GetString(Bytes);

    public static CommandRun Of(string program, params string[] words) => Of(new ProcessStartInfo(program, words));

    /// <summary>Runs a program. If it exceeds the time limit, kills it and throws.</summary>
    public static CommandRun Of(ProcessStartInfo start, byte[]? input = null, int seconds = 120)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(seconds));
        using var killing = limit.Token.Register(process.Kill);

        // Serve all three pipes at once: a full buffer in one of them would block both processes.
        var errors = process.StandardError.ReadToEndAsync();
        var writing = WriteAsync(process.StandardInput.BaseStream, input);
        using var output = new MemoryStream();
        process.StandardOutput.BaseStream.CopyTo(output);
        process.WaitForExit();
        var command = string.Join(' ', start.ArgumentList.Prepend(start.FileName));
        var run = new CommandRun(command, process.ExitCode, output.ToArray(), errors.Result);
        if (limit.IsCancellationRequested)
            throw new TimeoutException($"{command} still ran after {seconds} s\n{run.Output}{run.Errors}");
        writing.Wait();
        return run;
    }

    /// <summary>Throws unless the exit code is 0.</summary>
    public CommandRun Success() =>
        ExitCode == 0 ? this : throw new InvalidOperationException($"{Command}: exit code {ExitCode}\n{Errors}");

    private static async Task WriteAsync(Stream pipe, byte[]? input)
    {
        using (pipe)
            await pipe.WriteAsync(input).ConfigureAwait(false);
    }
}
