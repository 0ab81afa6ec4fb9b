using Quoll.Client;
using Quoll.Core.Election;
using Quoll.Recipes;

namespace Quoll.Simulator.Programs;

/// <summary>
/// Runs a program in several processes, with the real client and recipes, against an ensemble of real servers, and injects faults into
/// servers, network and processes. There is one thread and one clock, so the same seed gives the same run.
/// </summary>
public sealed class ProgramRun
{
    private const int Timeout = 60_000;
    private const int LookEvery = 10_000;

    /// <summary>The number of processes, which are numbered from 0.</summary>
    internal const int Processes = 4;

    private readonly int _seed;
    private readonly bool _hasLog;
    private readonly ClosedTree? _closed;
    private readonly Simulation _simulation;
    private readonly List<SimProcess> _processes;
    private readonly Faults _faults;
    private readonly IProgram _program;
    private readonly Task[] _running = new Task[Processes];
    private CancellationToken _stop;
    private bool _isQuiet;

    private ProgramRun(int seed, int servers, string program, bool hasLogins)
    {
        // Without a log, the loops would print their failures on standard error, from another thread.
        _seed = seed;
        _hasLog = program is "queue" or "queue-worker" or "chaos"
            || program.EndsWith("-loop", StringComparison.Ordinal);
        _simulation = new Simulation(seed, servers);
        _closed = hasLogins || program == "acls" ? new ClosedTree(_simulation) : null;
        _processes = [.. Enumerable.Range(0, Processes).Select(NewProcess)];
        _faults = new Faults(_simulation, _processes);
        _program = Programs[program](_simulation);
    }

    public IReadOnlyList<string> Trace => _simulation.Trace;

    /// <inheritdoc cref="Simulation.Reached"/>
    public IReadOnlySet<Enum> Reached => _simulation.Reached;

    /// <inheritdoc cref="SentBytes"/>
    public ulong Hash => _simulation.Sent.Hash;

    /// <summary>Faults injected, by kind.</summary>
    public IReadOnlyDictionary<string, int> Faults => _faults.Injected;

    /// <summary>The number of writes that the processes have sent before the last fault.</summary>
    public int Writes { get; private set; }

    /// <summary>If set, the run has no random faults. This one hits the write with this number, from 1.</summary>
    public (int Write, WriteFault Kind)? OnlyFault { get; set; }

    /// <summary>All programs, by name.</summary>
    internal static IReadOnlyDictionary<string, Func<Simulation, IProgram>> Programs { get; } =
        new Dictionary<string, Func<Simulation, IProgram>>
        {
            ["requests"] = simulation => new RequestProgram(simulation),
            ["acls"] = simulation => new AclProgram(simulation),
            ["lock"] = simulation => new LockProgram(simulation),
            ["lock-path"] = simulation => new LockPathProgram(simulation),
            ["election"] = simulation => new ElectionProgram(simulation),
            ["barrier"] = simulation => new BarrierProgram(simulation),
            ["counter"] = simulation => new CounterProgram(simulation),
            ["queue"] = simulation => new QueueProgram(simulation),
            ["readwrite"] = simulation => new ReadWriteProgram(simulation),
            ["semaphore"] = simulation => new SemaphoreProgram(simulation),
            ["multilock"] = simulation => new MultiLockProgram(simulation),
            ["gathering"] = simulation => new GatheringProgram(simulation),
            ["value"] = simulation => new ValueProgram(simulation),
            ["cache"] = simulation => new CacheProgram(simulation),
            ["streams"] = simulation => new StreamProgram(simulation),
            ["registration"] = simulation => new RegistrationProgram(simulation),
            ["membership"] = simulation => new MembershipProgram(simulation),
            ["discovery"] = simulation => new DiscoveryProgram(simulation),
            ["partitions"] = simulation => new PartitionProgram(simulation),
            ["jobs"] = simulation => new JobProgram(simulation),
            ["queue-loop"] = simulation => new QueueLoopProgram(simulation),
            ["queue-worker"] = simulation => new QueueWorkerProgram(simulation),
            ["partition-loop"] = simulation => new PartitionLoopProgram(simulation),
            ["chaos"] = simulation => new ChaosProgram(
                new LockProgram(simulation), new ElectionProgram(simulation), new QueueProgram(simulation), new CounterProgram(simulation),
                new PartitionProgram(simulation), new RegistrationProgram(simulation), new CacheProgram(simulation),
                new SemaphoreProgram(simulation)),
        };

    public static IEnumerable<string> Names => Programs.Keys;

    private Credential[] Logins => _closed is null ? [] : [ClosedTree.Login];

    /// <summary>Creates a run of a program. With logins, it runs in a <see cref="ClosedTree"/>.</summary>
    public static ProgramRun Of(string program, int seed, int servers = 3, bool hasLogins = false)
    {
        // In a synchronization context, continuations would run on another thread.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            return new ProgramRun(seed, servers, program, hasLogins);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    /// <summary>Runs for so many milliseconds of simulated time, and returns the violations. An exception is a violation, too.</summary>
    public IReadOnlyList<string> Run(int milliseconds)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        using var ids = Ids.From(_seed);
        try
        {
            RunInside(milliseconds);
            return _simulation.Violations;
        }
#pragma warning disable CA1031 // Every exception is a result of the run.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return [.. _simulation.Violations, e.ToString()];
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    private static TimeSpan TimeoutOf(int number) => TimeSpan.FromSeconds(number % 2 == 0 ? 4 : 6);

    private SimProcess NewProcess(int number) => new(_simulation, number, TimeoutOf(number), _hasLog, Logins)
    {
        OnWrite = NextWriteFault,
        OnCrashed = () =>
        {
            _processes[number] = NewProcess(number);
            _running[number] = ObserveAsync(_processes[number], _stop);
        },
    };

    private WriteFault? NextWriteFault()
    {
        if (_isQuiet || !_program.MeetsWriteFaults)
            return null;
        Writes++;
        if (!(OnlyFault is { } only ? only.Write == Writes : _simulation.Chance(0.1)))
            return null;
        var kind = OnlyFault?.Kind ?? _simulation.AnyOf(Enum.GetValues<WriteFault>());
        Count($"{kind} at a write");
        return kind;
    }

    private void RunInside(int milliseconds)
    {
        foreach (var server in _simulation.Servers)
            server.Start();
        Look();
        using var stop = new CancellationTokenSource();
        _stop = stop.Token;
        foreach (var process in _processes)
            _running[process.Number] = ObserveAsync(process, _stop);
        var end = _simulation.Now + (milliseconds * 1000L);
        while (_simulation.Now < end && _simulation.Violations.Count == 0)
        {
            _simulation.Run(_simulation.Random.Next(200, 4000));
            if (OnlyFault is not null)
                continue;
            if (_simulation.Chance(0.3))
                HarmProcess();
            else
                _faults.Inject();
        }

        if (_simulation.Violations.Count == 0)
            Finish(stop);
    }

    private void Look()
    {
        _program.Look();
        _simulation.After(LookEvery, Look);
    }

    private void HarmProcess()
    {
        var process = _processes[_simulation.Random.Next(Processes)];
        switch (_simulation.Random.Next(7))
        {
            case 0:
                Count("client paused for longer than its session");
                process.Pause(_simulation.Between(4_000_000, 12_000_000));
                break;
            case 1:
                Count("client paused");
                process.Pause(_simulation.Between(10_000, 3_000_000));
                break;
            case 2:
                Count("client disconnected");
                process.Interrupt();
                break;
            case 3 or 4:
                Count("reply lost");
                process.LoseFrame(_simulation.Random.Next(8));
                break;
            case 5:
                AskAsItEnds(process);
                break;
            default:
                Count("clocks set");
                process.SetClock(_simulation.Between(-5_000_000, 5_000_000));
                _simulation.Servers[_simulation.Random.Next(_simulation.Servers.Count)].ClockError = _simulation.Between(-5_000, 5_000);
                break;
        }
    }

    // Pauses a process for longer than its session timeout, while a new leader keeps the session alive. The process continues shortly
    // before it must consider the session expired, and all servers are slow to answer.
    private void AskAsItEnds(SimProcess process)
    {
        Count("session resumed as it expires");
        var timeout = (long)TimeoutOf(process.Number).TotalMicroseconds;
        var sleep = (timeout * 4 / 3) - _simulation.Between(100_000, 1_000_000);
        process.Pause(sleep);
        _simulation.After(timeout * 2 / 3, () =>
        {
            var leader = _simulation.Servers.FirstOrDefault(server => server.Peer is { State: ServerState.Leading });
            leader?.Crash();
            _simulation.After(500_000, () => leader?.Start());
        });
        _simulation.After(sleep - 1_000, () =>
        {
            foreach (var server in _simulation.Servers)
                server.Pause(_simulation.Between(300_000, 1_300_000));
        });
    }

    private void Count(string fault) => _faults.Injected[fault] = _faults.Injected.GetValueOrDefault(fault) + 1;

    private async Task ObserveAsync(SimProcess process, CancellationToken stop)
    {
        try
        {
            if (_closed is not null)
                await _closed.CloseAsync(process, stop).ConfigureAwait(false);
            await _program.RunAsync(process, stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The program was stopped.
        }
#pragma warning disable CA1031 // Every exception is a result of the run.
        catch (Exception e)
#pragma warning restore CA1031
        {
            _simulation.Report($"process {process.Number}: {e}");
        }
    }

    private void Finish(CancellationTokenSource stop)
    {
        _isQuiet = true;
        _simulation.Run(4_100);
        _faults.End();
        _simulation.Network.Heal();
        foreach (var server in _simulation.Servers)
            server.Start();
        if (!_simulation.RunUntil(() => _simulation.Servers.All(server => server.Peer is { Serves: true }), Timeout))
            _simulation.Report($"not all servers serve {Timeout} ms after the last fault");
        _program.OnQuiet();
        Settle();
        stop.Cancel();
        if (!_simulation.RunUntil(() => Array.TrueForAll(_running, task => task.IsCompleted), Timeout))
            _simulation.Report($"{_running.Count(task => !task.IsCompleted)} processes do not stop");

        _simulation.Run(_program.LastWait);
        foreach (var process in _processes.Where(process => process.Client.State.State != ConnectionState.Connected))
            _simulation.Report($"process {process.Number} is not connected, though there are no faults: {process.Client.State}");
        if (_simulation.Violations.Count == 0)
            _program.Verify(new FinalTree(_simulation));
        _closed?.Verify(new FinalTree(_simulation));
        var closing = _processes.ConvertAll(process => process.Client.DisposeAsync().AsTask());
        if (!_simulation.RunUntil(() => closing.TrueForAll(task => task.IsCompleted), Timeout))
            _simulation.Report("not all clients can be closed");
        _simulation.Run(1_000);
        if (new FinalTree(_simulation).Ephemerals is { Count: > 0 } left)
            _simulation.Report($"ephemerals are left of closed clients: {string.Join(", ", left.Select(znode => znode.Path))}");
    }

    // The programs continue without faults until all conditions hold.
    private void Settle()
    {
        for (var passed = 0; _simulation.Violations.Count == 0; passed += 500)
        {
            _simulation.Run(500);
            List<string> unsettled = [.. _program.Unsettled(), .. Orphans()];
            if (unsettled.Count == 0)
                return;
            if (passed >= Timeout)
                unsettled.ForEach(what => _simulation.Report($"{what}, {Timeout} ms after the last fault"));
        }
    }

    private IEnumerable<string> Orphans() =>
        from znode in new FinalTree(_simulation).Ephemerals
        where !_processes.Exists(process => process.Client.Session?.Id == znode.Owner)
        select $"{znode.Path} is left of session 0x{znode.Owner:x}, which no process has";
}
