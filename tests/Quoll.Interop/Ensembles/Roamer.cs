using System.Globalization;
using Quoll.Interop.Crash;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Ensembles;

/// <summary>A client that writes to an ensemble. If its server is gone or silent, it resumes its session at another one.</summary>
internal sealed class Roamer(IReadOnlyList<ServerProcess> servers, Ledger ledger, int number, Random random)
{
    private const int Attempts = 200;

    // Short enough to expire during a long fault. The client then begins a new session.
    private const int SessionMs = 10_000;
    private static readonly SessionWaitTimeout WaitTimeout = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2.5));
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly string _counter = Loader.CounterPath(number);
    private int _at = number % servers.Count;
    private RawSession? _session;
    private string _ephemeral = "";
    private bool _ephemeralIsKnown;
    private int _connections;

    /// <summary>How often the client has resumed its session.</summary>
    public int Moves { get; private set; }

    public int Expired { get; private set; }

    /// <summary>Decides whether a server may skip a reply. The client then moves to another server.</summary>
    public Func<ServerProcess, bool>? ExcusesSkip { get; init; }

    /// <summary>The watch events of all sessions that have ended.</summary>
    public int Events { get; private set; }

    /// <summary>Writes until <paramref name="stop"/> fires. Throws if it finds an error.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                if (await ConnectAsync())
                    await LoadAsync(stop);
            }
            catch (IOException)
            {
                // Try another server.
                await Task.Delay(Pause, CancellationToken.None);
            }
            catch (SkippedReplyException) when (ExcusesSkip is not null)
            {
                if (!ExcusesSkip(servers.Single(server => server.EndPoint.Equals(_session!.At))))
                    throw;
            }
        }
    }

    /// <summary>Checks the session's ephemeral and closes the session. All servers must be serving.</summary>
    public async Task FinishAsync()
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                if (_session is null || !await ConnectAsync())
                    return;
                Done(await _session.SyncAsync());
                if (_ephemeralIsKnown)
                    Assert.True(await _session.GetAsync(_ephemeral) is not null, $"{_ephemeral} is gone, but its session is alive");
                Close(await _session.CloseAsync());
                return;
            }
            catch (IOException) when (attempt < Attempts)
            {
                await Task.Delay(Pause, CancellationToken.None);
            }
        }
    }

    // Returns true when it is connected, with the previous session or a new one; false if the previous session has expired.
    private async Task<bool> ConnectAsync()
    {
        var server = servers[_at];
        _at = (_at + 1 + random.Next(servers.Count - 1)) % servers.Count;
        if (_session is not { } before)
        {
            _session = await RawSession.OpenAsync(server.EndPoint, WaitTimeout, SessionMs);
            _ephemeral = string.Create(CultureInfo.InvariantCulture, $"{Loader.Ephemerals}/stays-{number}-{_session.Id:x}");
            return true;
        }

        before.Dispose();
        try
        {
            _session = await RawSession.ResumeAsync(server.EndPoint, before, WaitTimeout);
            Moves++;
            await _session.WatchAgainAsync();
            return true;
        }
        catch (UnknownSessionException)
        {
            Expired++;
            Events += before.Order.Events;
            (_session, _ephemeralIsKnown) = (null, false);
            return false;
        }
    }

    private async Task LoadAsync(CancellationToken stop)
    {
        // An earlier attempt may have created the znode already.
        if (!_ephemeralIsKnown)
            await ledger.CreateAsync(_session!, _ephemeral, _ephemeral, CreateMode.Ephemeral, ErrorCode.NodeExists);
        _ephemeralIsKnown = true;
        Done(await _session!.SyncAsync());
        var state = (await _session.GetAsync(_counter))!;
        ledger.NoteRead(_counter, state);
        var name = $"{number}-{++_connections}";
        var task = new LoaderTask(name, _counter, state.Version, Loader.Shared);
        await new Loader(_session.At, _session, ledger, task, WaitTimeout).RunAsync(stop);
        if (!stop.IsCancellationRequested)
            throw new IOException("the connection broke");
    }

    private void Close(Reply closed)
    {
        Done(closed);
        Events += _session!.Order.Events;
        _session.Dispose();
        _session = null;
    }

    private static void Done(Reply reply)
    {
        RawSession.ThrowIfGone(reply);
        Assert.Equal(ErrorCode.Ok, reply.Error);
    }
}
