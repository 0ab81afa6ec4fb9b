using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Quoll.Interop.Clients;

namespace Quoll.Interop.Servers;

/// <summary>A server as a real process on a loopback port, with a data directory of its own.</summary>
internal sealed class ServerProcess : IAsyncDisposable
{
    /// <summary>The password of the user <c>super</c> on every server started here.</summary>
    public const string SuperPassword = "secret";

    // SHA-1 of "super:secret", base64.
    private const string SuperDigest = "super:lK75jTNcA+U9vtVEw5vB51mj/w4=";

    private static readonly TimeSpan StartsWithin = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StopsWithin = TimeSpan.FromSeconds(30);

    private readonly TempDirectory _home = new();
    private readonly OutputTail _output = new();
    private readonly HashSet<string> _apacheSnapshots = [];
    private string[] _snapshotsAtStart = [];
    private Process? _process;
    private DoctorVerdict? _verdict;
    private string? _examined;   // the configuration that doctor has last seen
    private int[] _furtherPorts = [];

    private readonly IReadOnlyDictionary<string, string> _environment;

    private ServerProcess(
        ServerKind kind, ServerPlace place, IReadOnlyDictionary<string, string> environment, IEnumerable<string> settings)
    {
        Kind = kind;
        Place = place;
        Port = place.Port ?? LoopbackPorts.Free();
        _environment = environment;
        Directory.CreateDirectory(DataDirectory);
        Configure(settings);
        AppDomain.CurrentDomain.ProcessExit += OnProcessExit;
    }

    public ServerKind Kind { get; private set; }

    /// <summary>Its program may be changed for the next start.</summary>
    public ServerPlace Place { get; set; }

    public int Port { get; }

    public IPEndPoint EndPoint => new(Place.Address, Port);

    public string Address => EndPoint.ToString();

    public string DataDirectory => _home.File("data");

    /// <summary>The directory of the snapshots and logs.</summary>
    public string VersionDirectory => Path.Combine(DataDirectory, "version-2");

    /// <summary>The paths of the snapshots that Apache's server wrote here, in runs that have ended.</summary>
    public IReadOnlySet<string> ApacheSnapshots => _apacheSnapshots;

    public string Output => $"---- {Kind} on {Address}\n{_output}";

    /// <inheritdoc cref="OutputTail.Whole"/>
    public string WholeOutput => _output.Whole;

    /// <summary>Creates a server with its directory and its port, without starting it.</summary>
    public static ServerProcess Create(
        ServerKind kind, ServerPlace? place = null, IReadOnlyDictionary<string, string>? environment = null) =>
        new(kind, place ?? ServerPlace.Loopback, environment ?? new Dictionary<string, string>(), []);

    public static Task<ServerProcess> StartAsync(ServerKind kind, params string[] settings) =>
        StartAsync(kind, new Dictionary<string, string>(), settings);

    /// <summary>Starts a server with additional environment variables.</summary>
    public static Task<ServerProcess> StartAsync(
        ServerKind kind, IReadOnlyDictionary<string, string> environment, params string[] settings) =>
        new ServerProcess(kind, ServerPlace.Loopback, environment, settings).StartOrDisposeAsync();

    /// <summary>Starts another server, of any kind, on a copy of this one's data.</summary>
    public static Task<ServerProcess> StartOnCopyAsync(ServerProcess of, ServerKind kind, params string[] settings) =>
        new ServerProcess(kind, ServerPlace.Loopback, of._environment, settings).StartOrDisposeAsync(of);

    /// <summary>Replaces the data of this stopped server by a copy of another's.</summary>
    public void CopyData(ServerProcess from)
    {
        Array.ForEach(Directory.CreateDirectory(VersionDirectory).GetFiles(), file => file.Delete());
        foreach (var file in Directory.GetFiles(from.VersionDirectory))
            File.Copy(file, Path.Combine(VersionDirectory, Path.GetFileName(file)));
    }

    /// <summary>
    /// Rewrites zoo.cfg, which takes effect at the next start. The server grants long sessions, unless the settings
    /// have a <c>tickTime</c> or a <c>maxSessionTimeout</c>.
    /// </summary>
    public void Configure(IEnumerable<string> settings)
    {
        string[] always =
        [
            $"dataDir={DataDirectory}",
            $"clientPort={Port}",
            $"clientPortAddress={Place.Address}",
            "maxClientCnxns=0",
            "admin.enableServer=false",
            "4lw.commands.whitelist=*",
            "extendedTypesEnabled=true",
            $"DigestAuthenticationProvider.superDigest={SuperDigest}",
        ];
        var given = settings.ToList();
        var lines = always.Where(line => !given.Exists(own => own.Split('=')[0] == line.Split('=')[0])).Concat(given).ToList();
        if (!lines.Exists(line => line.StartsWith("tickTime=", StringComparison.Ordinal)))
        {
            lines.Add(Timeouts.Tick);
            if (!lines.Exists(line => line.Contains("maxSessionTimeout=", StringComparison.Ordinal)))
                lines.Add(Timeouts.LongSessions);
        }

        File.WriteAllLines(_home.File("zoo.cfg"), lines);
    }

    public async Task StartAsync()
    {
        Begin();
        await UntilServingAsync();
    }

    /// <summary>Waits until the server answers clients and has opened all its ports.</summary>
    public async Task UntilServingAsync()
    {
        await UntilAnswersAsync();
        await UntilPortsAreOpenAsync();
    }

    /// <summary>Waits until the server answers clients. It may not have opened its other ports yet.</summary>
    public Task UntilAnswersAsync() =>
        Deadline.UntilAsync(StartsWithin, $"{Kind} answers on {Address}", IsServingAsync, () => Output);

    /// <summary>Waits until the process listens on the <see cref="FurtherPorts"/> and on the given ones.</summary>
    public Task UntilPortsAreOpenAsync(params int[] more)
    {
        int[] ports = [.. _furtherPorts, .. more];
        return ports.Length == 0 ? Task.CompletedTask : UntilAsync(
            $"it listens on the ports {string.Join(", ", ports)}",
            () => ProcFiles.ListeningPorts(_process!.Id).IsSupersetOf(ports));
    }

    /// <summary>Starts the process without waiting until it serves.</summary>
    public void Begin()
    {
        if (_process is not null)
            throw new InvalidOperationException("the server is already running");

        if (Kind == ServerKind.Apache)
        {
            RemoveEmptyLogs();
            _snapshotsAtStart = Snapshots();
        }

        _furtherPorts = FurtherPorts.In(File.ReadLines(ConfigFile));
        var command = Place.Enter(ServerCommand.For(Kind, _home.File("zoo.cfg")));
        command.WorkingDirectory = _home.Path;
        foreach (var (name, value) in _environment)
            command.Environment[name] = value;

        var configuration = Kind == ServerKind.Quoll ? File.ReadAllText(ConfigFile) : _examined;
        (_verdict, _examined) = (configuration == _examined ? null : DoctorVerdict.For(command), configuration);
        _process = _output.Start(command);
    }

    public string ConfigFile => _home.File("zoo.cfg");

    /// <summary>Stops the server with SIGTERM, and returns its exit code, or 0 if it was not running.</summary>
    public async Task<int> StopAsync()
    {
        if (_process is not { } process)
            return 0;

        Signals.Terminate(process);
        return await EndAsync();
    }

    /// <summary>Waits until the server has ended, by itself or on request, and returns its exit code.</summary>
    public async Task<int> EndAsync()
    {
        var process = _process ?? throw new InvalidOperationException("the server is not running");
        using var timeout = new CancellationTokenSource(StopsWithin);
        try
        {
            await process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            Kill();
            throw new TimeoutException($"{Kind} did not end within {StopsWithin.TotalSeconds} s\n{Output}");
        }

        var exitCode = process.ExitCode;
        Forget(process);
        return exitCode;
    }

    /// <summary>Kills the server with SIGKILL, as a crash would.</summary>
    public void Kill()
    {
        if (_process is not { } process)
            return;

        process.Kill();
        process.WaitForExit();
        Forget(process);
    }

    public bool Runs => _process is { HasExited: false };

    public void AskWhatItDoes() => Signals.AskWhatItDoes(_process!);

    public void HangUp() => Signals.HangUp(_process!);

    /// <summary>Suspends the process until <see cref="Resume"/>.</summary>
    public void Suspend() => Signals.Suspend(_process!);

    public void Resume() => Signals.Resume(_process!);

    public HashSet<int> ListeningPorts() => ProcFiles.ListeningPorts(_process!.Id);

    /// <summary>The number of open sockets.</summary>
    public int OpenSockets() => ProcFiles.Sockets(_process!.Id);

    /// <summary>The number of threads with this name.</summary>
    public int Threads(string name) => ProcFiles.Threads(_process!.Id, name);

    /// <summary>The resident memory.</summary>
    public long ResidentBytes() => ProcFiles.ResidentBytes(_process!.Id);

    /// <inheritdoc cref="ProcFiles.PeakResidentBytes"/>
    public long PeakResidentBytes() => ProcFiles.PeakResidentBytes(_process!.Id);

    /// <summary>Restarts the server while a client holds a session.</summary>
    public async Task RestartUnderAsync(ClientProgram client)
    {
        // Apache 3.8 never replies on a connection that is opened while it loads its data, and does not close it either, because the
        // database does not exist yet. The client would wait for its own timeout, as long as its session lives. So it is suspended during
        // the restart.
        var sleeps = Kind == ServerKind.Apache;
        if (sleeps)
            client.Suspend();

        await StopAsync();
        await StartAsync();
        if (sleeps)
            client.Resume();

        client.Send("restarted");
    }

    /// <summary>Stops the server, and starts one of this kind on its directory and port.</summary>
    public async Task HandOverToAsync(ServerKind kind)
    {
        await StopAsync();
        Kind = kind;
        await StartAsync();
    }

    /// <summary>Waits until the server has logged this text. Only the last lines of the output are searched.</summary>
    public Task UntilSaidAsync(string text) => UntilAsync(
        $"it logs: {text}", () => Output.Contains(text, StringComparison.Ordinal));

    public Task UntilAsync(string what, Func<bool> holds) =>
        Deadline.UntilAsync(StartsWithin, $"{Address}: {what}", () => Task.FromResult(holds()), () => Output);

    public Task<string> AskAsync(string word) => RawClient.AskWordAsync(EndPoint, word);

    /// <summary>For polling: returns an empty text if the server is down, or does not answer soon.</summary>
    public async Task<string> ProbeAsync(string word)
    {
        try
        {
            return await RawClient.AskWordAsync(EndPoint, word, TimeSpan.FromSeconds(5));
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            return "";
        }
    }

    /// <summary>The mode that <c>srvr</c> shows; empty if the server does not serve.</summary>
    public async Task<string> ModeAsync() =>
        (await ProbeAsync("srvr")).Split("\nMode: ") is [_, var rest] ? rest.Split('\n')[0] : "";

    public ValueTask DisposeAsync()
    {
        AppDomain.CurrentDomain.ProcessExit -= OnProcessExit;
        Kill();
        _home.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task<ServerProcess> StartOrDisposeAsync(ServerProcess? original = null)
    {
        try
        {
            if (original is not null)
                CopyData(original);
            await StartAsync();
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    private async Task<bool> IsServingAsync()
    {
        if (_process is { HasExited: true } ended)
        {
            // Returns only after the last lines of the output were added, so that the message includes them.
            await ended.WaitForExitAsync();
            _verdict?.AssertRefused(Output);
            throw new InvalidOperationException($"{Kind} ended with {ended.ExitCode} instead of serving\n{Output}");
        }

        if (!await AnswersHandshakeAsync())
            return false;
        _verdict?.AssertStarts();
        return true;
    }

    // If Apache's server is killed after it has created a log and before it has written to it, it does not start until the file is deleted.
    private void RemoveEmptyLogs()
    {
        if (!Directory.Exists(VersionDirectory))
            return;
        foreach (var log in new DirectoryInfo(VersionDirectory).GetFiles("log.*").Where(file => file.Length == 0))
            log.Delete();
    }

    private void OnProcessExit(object? sender, EventArgs e) => Kill();

    private void Forget(Process process)
    {
        process.Dispose();
        _process = null;
        if (Kind == ServerKind.Apache)
            _apacheSnapshots.UnionWith(Snapshots().Except(_snapshotsAtStart));
    }

    private string[] Snapshots() =>
        Directory.Exists(VersionDirectory) ? Directory.GetFiles(VersionDirectory, "snapshot.*") : [];

    // Tries to resume a session that does not exist. A serving server refuses this at once, and logs nothing. The wait
    // is short, because Apache 3.8 never replies on a connection that was opened a moment too early.
    private async Task<bool> AnswersHandshakeAsync()
    {
        try
        {
            using var client = await RawClient.DialAsync(EndPoint, wait: TimeSpan.FromMilliseconds(500));
            await client.SendAsync(Ask.Connect(session: 1).ToFrame());
            return await client.ReadBytesAsync(4 + 37) is [0, 0, 0, 37, ..];
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException or TimeoutException)
        {
            return false;
        }
    }
}
