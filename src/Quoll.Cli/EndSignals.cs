using System.Runtime.InteropServices;
using Quoll.Cli.Platform;

namespace Quoll.Cli;

/// <summary>
/// Handles Ctrl+C and SIGTERM. The first signal cancels the running command, so that it can release its locks and its session. A second one
/// ends the process at once, unless another handler catches it.
/// </summary>
internal sealed class EndSignals : IDisposable
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _all = new();
    private readonly PosixSignalRegistration[] _registrations;
    private CancellationTokenSource? _part;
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
        lock (_gate)
        {
            var told = context.Signal == PosixSignal.SIGINT && _part is not null ? _part : _all;
            if (_isOver || told.IsCancellationRequested)
                return;
            context.Cancel = true;

            // Cancel asynchronously, so that no callback runs under the lock.
            _ = told.CancelAsync();
        }
    }
}
