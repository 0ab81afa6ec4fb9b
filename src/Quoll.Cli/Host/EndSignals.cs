using System.Runtime.InteropServices;
using Quoll.Cli.Platform;

namespace Quoll.Cli;

/// <summary>
/// Handles Ctrl+C and SIGTERM. The first signal cancels the running command, so that it can release its locks and its
/// session. A second one ends the process at once, unless a job runs or another handler catches it.
/// </summary>
internal sealed class EndSignals : IDisposable
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _all = new();
    private readonly PosixSignalRegistration[] _registrations;
    private CancellationTokenSource? _part;
    private JobProtection? _protection;
    private bool _isOver;

    public EndSignals()
    {
        // SIGHUP must not end a server, not even while it parses its command line.
        if (Environment.GetCommandLineArgs() is [_, "serve", ..])
            HangUpSignal.Disarm();
        _registrations =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal),
        ];
    }

    /// <summary>The instance of the running program.</summary>
    public static EndSignals OfProcess => field ??= new EndSignals();

    /// <summary>Cancelled when the whole program must end.</summary>
    public CancellationToken Stop => _all.Token;

    /// <summary>Runs a part of the program. While it runs, Ctrl+C cancels only this part.</summary>
    public async Task<int> RunPartAsync(Func<CancellationToken, Task<int>> run)
    {
        using var part = CancellationTokenSource.CreateLinkedTokenSource(_all.Token);
        var outer = Set(part);
        try
        {
            return await run(part.Token);
        }
        finally
        {
            Set(outer);
        }
    }

    /// <summary>
    /// Keeps signals from ending this process, which would leave a job running without its lock. Until the result is
    /// disposed of, SIGHUP and SIGQUIT act as SIGTERM, repeated signals have no effect, and neither have those such as
    /// SIGUSR1. A signal that the process has inherited as ignored stays ignored.
    /// </summary>
    /// <param name="note">Receives one line at the first repeated signal.</param>
    public IDisposable ProtectJob(Action<string> note)
    {
        lock (_gate)
            return _protection = new JobProtection(this, _protection, note);
    }

    public void Dispose()
    {
        foreach (var registration in _registrations)
            registration.Dispose();
        lock (_gate)
            _isOver = true;
        _all.Dispose();
    }

    private CancellationTokenSource? Set(CancellationTokenSource? part)
    {
        lock (_gate)
        {
            var before = _part;
            _part = part;
            return before;
        }
    }

    private void OnSignal(PosixSignalContext context)
    {
        JobProtection? protection;
        lock (_gate)
        {
            var told = context.Signal == PosixSignal.SIGINT && _part is not null ? _part : _all;
            if (_isOver)
                return;
            if (!told.IsCancellationRequested)
            {
                // Cancel asynchronously, so that no callback runs under the lock.
                context.Cancel = true;
                _ = told.CancelAsync();
                return;
            }

            protection = _protection;
        }

        protection?.IgnoreRepeat(context);
    }

    private sealed class JobProtection(EndSignals signals, JobProtection? outer, Action<string> note) : IDisposable
    {
        // These are handlers, because a job would inherit an ignored signal.
        private readonly PosixSignalRegistration[] _registrations =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGHUP, signals.OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGQUIT, signals.OnSignal),
            .. ProcessSignals.Incidental()
                .Select(signal => PosixSignalRegistration.Create(signal, context => context.Cancel = true)),
        ];

        private int _repeats;

        public void IgnoreRepeat(PosixSignalContext context)
        {
            context.Cancel = true;
            if (Interlocked.Increment(ref _repeats) == 1)
                note("Waiting for the job to end. Further signals are ignored until then.");
        }

        public void Dispose()
        {
            lock (signals._gate)
                signals._protection = outer;
            foreach (var registration in _registrations)
                registration.Dispose();
        }
    }
}
