using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Clients;

/// <summary>A client in its own process. It prints <c>ok step</c> after each step, and exits with 0, or prints the error.</summary>
internal sealed class ClientProgram : IDisposable
{
    // Bounded: when it is full, reading stops, the pipe fills, and the program blocks.
    private readonly Channel<string> _lines = Channel.CreateBounded<string>(4096);
    private readonly List<string> _said = [];
    private readonly OutputTail _everything = new();
    private readonly Process _process;

    private ClientProgram(ProcessStartInfo command)
    {
        // The tests build the other programs themselves, so the lack of one is a failure.
        if (!Path.IsPathRooted(command.FileName) || command.FileName.StartsWith("/usr/", StringComparison.Ordinal))
            Prerequisites.Require(command.FileName);
        command.RedirectStandardInput = true;
        command.RedirectStandardOutput = true;
        command.RedirectStandardError = true;
        _process = Process.Start(command)!;
        _ = ReadAsync();
    }

    /// <summary>The lines of its standard output read so far.</summary>
    public IReadOnlyList<string> Said => _said;

    /// <summary>The longest time without a line.</summary>
    private TimeSpan WaitTimeout { get; init; } = TimeSpan.FromSeconds(90);

    private TimeSpan EndsWithin => 3 * WaitTimeout;

    public static ClientProgram Start(string program, params string[] arguments) =>
        Start(new ProcessStartInfo(program, arguments));

    public static ClientProgram Start(ProcessStartInfo command) => new(command);

    /// <summary>Starts a build, which prints nothing while it downloads or compiles. That takes minutes on a slow machine.</summary>
    public static ClientProgram StartBuild(ProcessStartInfo command) => new(command) { WaitTimeout = TimeSpan.FromMinutes(15) };

    /// <summary>Runs a script of this repository with Debian's Python, which has kazoo.</summary>
    public static ClientProgram Python(string script, params string[] arguments)
    {
        Prerequisites.Require(Prerequisites.PythonPackage("kazoo"), Prerequisites.PythonPackage("puresasl"));
        return Start("/usr/bin/python3", ["-B", "-u", Source("python", script), .. arguments]);
    }

    /// <summary>Runs a Java program from its source.</summary>
    public static ClientProgram Java(params string[] arguments)
    {
        Prerequisites.Require("javac");
        return Start("java", [.. Servers.Java.Flags, .. arguments]);
    }

    /// <summary>Returns the path to which the build copied a client program's source.</summary>
    public static string Source(params string[] parts) => Path.Combine([AppContext.BaseDirectory, "Clients", .. parts]);

    public void Send(string line)
    {
        _process.StandardInput.WriteLine(line);
        _process.StandardInput.Flush();
    }

    public void Suspend() => Signals.Suspend(_process);

    public void Resume() => Signals.Resume(_process);

    public void Interrupt() => Signals.Interrupt(_process);

    public void Terminate() => Signals.Terminate(_process);

    public void HangUp() => Signals.HangUp(_process);

    public int Pid => _process.Id;

    /// <summary>Kills the process, which can't close its session.</summary>
    public void Kill() => _process.Kill();

    /// <summary>Waits for a line; fails if the program ends before.</summary>
    public Task ExpectAsync(string expected) => ExpectAsync(line => line == expected, expected);

    /// <summary>Waits for a matching line and returns it; fails if the program ends before.</summary>
    public async Task<string> ExpectAsync(
        Func<string, bool> isExpected, [CallerArgumentExpression(nameof(isExpected))] string expected = "")
    {
        var start = Stopwatch.GetTimestamp();
        while (await NextLineAsync($"the line '{expected}'") is { } line)
        {
            if (isExpected(line))
                return line;
            if (Stopwatch.GetElapsedTime(start) > EndsWithin)
                throw new TimeoutException($"did not see the line '{expected}' within {EndsWithin}\n{_everything}");
        }

        throw new EndOfStreamException($"the program ended before it printed '{expected}'\n{_everything}");
    }

    /// <summary>Waits until the program ends, which must be with exit code 0.</summary>
    public async Task<IReadOnlyList<string>> FinishAsync()
    {
        var code = await EndAsync();
        Assert.True(code == 0, $"the program ended with exit code {code}\n{_everything}");
        return _said;
    }

    public async Task<int> EndAsync()
    {
        _process.StandardInput.Close();

        // A program may continue to print lines for ever.
        var start = Stopwatch.GetTimestamp();
        while (await NextLineAsync("its end") is not null)
            Assert.True(Stopwatch.GetElapsedTime(start) < EndsWithin, $"the program did not end within {EndsWithin}\n{_everything}");

        using var timeout = new CancellationTokenSource(WaitTimeout);
        await _process.WaitForExitAsync(timeout.Token);
        return _process.ExitCode;
    }

    /// <summary>Waits until the program ends with exit code 0, and checks that it did exactly these steps.</summary>
    public async Task FinishWithStepsAsync(params string[] steps)
    {
        var said = await FinishAsync();
        Assert.Equal(steps, said.Where(line => line.StartsWith("ok ", StringComparison.Ordinal)).Select(line => line[3..]));
    }

    /// <summary>Returns the next line of standard output, or null at its end.</summary>
    public async Task<string?> NextLineAsync(string awaited)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(WaitTimeout);
        try
        {
            while (await _lines.Reader.WaitToReadAsync(timeout.Token))
            {
                if (_lines.Reader.TryRead(out var line))
                {
                    _said.Add(line);
                    return line;
                }
            }

            return null;
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"did not see {awaited} within {WaitTimeout.TotalSeconds} s\n{_everything}");
        }
    }

    public override string ToString() => _everything.ToString();

    public void Dispose()
    {
        if (!_process.HasExited)
            _process.Kill(entireProcessTree: true);

        _process.WaitForExit();
        _process.Dispose();
    }

    private async Task ReadAsync()
    {
        var errors = ReadErrorsAsync();
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            _everything.Add(line);
            await _lines.Writer.WriteAsync(line);
        }

        // Complete only when standard error has ended, too, so that failure messages include it.
        await errors;
        _lines.Writer.Complete();
    }

    private async Task ReadErrorsAsync()
    {
        while (await _process.StandardError.ReadLineAsync() is { } line)
            _everything.Add(line);
    }
}
