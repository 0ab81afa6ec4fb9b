using System.Diagnostics;
using System.Net.Security;
using System.Net.Sockets;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Search;

/// <summary>
/// Runs one <see cref="LoadPlan"/> on a new ensemble. No server may end, no election may happen, healthy clients must
/// keep their sessions, and all refusals must end when the load does. A client that stops must lose its session, and
/// with <paramref name="checksReaders"/>, clients that read must keep their connections.
/// </summary>
internal sealed class SearchRound(SearchSite site, EnsembleRun ensemble, LoadPlan plan, bool checksReaders)
{
    private const int PhaseSeconds = 15;

    /// <summary>The load's sessions must expire first, and a dropped follower must catch up.</summary>
    private const int RecoverySeconds = 60;

    private const int HandshakesAtOnce = 64;
    private const int HandshakeSeconds = 120;

    private readonly long[] _peaks = new long[LoadPlan.Servers];
    private readonly List<string> _faults = [];
    private readonly List<string> _figures = [];

    public string Figures =>
        $"peak {string.Join('/', _peaks.Select(bytes => bytes >> 20))} MB, {string.Join(", ", _figures)}";

    private IReadOnlyList<ServerProcess> Servers => ensemble.Servers;

    private bool AllRun => ensemble.Running.Count == Servers.Count;

    private SslClientAuthenticationOptions? Tls => plan.Kinds.Contains(LoadKind.Tls) ? site.TlsOptions : null;

    /// <summary>Returns the faults.</summary>
    public async Task<IReadOnlyList<string>> RunAsync(CancellationToken stop)
    {
        var epochs = Epochs();
        var healthy = await SetUpAsync();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var reading = Task.WhenAll(healthy.Select(client => client.RunAsync(end.Token)));
        await RunLoadsAsync(stop);
        await AwaitRecoveryAsync(stop);
        await end.CancelAsync();
        _faults.AddRange((await reading).OfType<string>());
        healthy.ForEach(client => client.Dispose());
        _figures.Add($"healthy reads up to {healthy.Max(client => client.LongestRead).TotalMilliseconds:F0} ms");
        _figures.Add($"{healthy.Sum(client => client.Moves)} moves");

        NotePeaks();
        foreach (var (index, server) in Servers.Index())
        {
            if (!server.Runs)
                _faults.Add($"server {index + 1} has ended with exit code {await server.EndAsync()}");
            else if (!site.HasCgroups && _peaks[index] > site.Memory)
                _faults.Add($"server {index + 1} had {_peaks[index] >> 20} MB of resident memory");
        }

        if (Epochs() != epochs)
            _faults.Add($"an election has changed the epochs from {epochs} to {Epochs()}");
        return _faults;
    }

    private string Epochs() => string.Join(
        '/', Servers.Select(server => File.ReadAllText(Path.Combine(server.VersionDirectory, "acceptedEpoch")).Trim()));

    private int PortOf(int server) => Tls is null ? Servers[server].Port : site.SecurePorts[server];

    // A session is a change, so each server has applied the setup when it grants one.
    private async Task<List<HealthyClient>> SetUpAsync()
    {
        using var client = await RawClient.OpenAsync(Servers[^1].Port);
        foreach (var ask in plan.Setup.Append(HealthyClient.Setup))
            await client.DoAsync(ask);
        var sessions = await Task.WhenAll(
            Servers.Select(each => RawClient.OpenAsync(each.Port, HealthyClient.Timeout)));
        return [.. sessions.Select((session, index) => new HealthyClient(Servers, index, session))];
    }

    private async Task RunLoadsAsync(CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var handshakes = new SemaphoreSlim(HandshakesAtOnce);
        var go = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var stopped = plan.StoppedAt is { } at
            ? await StoppedClient.OpenAsync(Servers[at].Port, Servers[^1].Port)
            : null;
        var expiring = stopped?.RunAsync(go.Task) ?? Task.FromResult<string?>(null);
        var clients = plan.Clients.ConvertAll(script => new LoadClient(script, end.Token));
        var playing = Task.WhenAll(clients.Zip(
            plan.Clients, (client, script) => client.RunAsync(PortOf(script.Server), Tls, handshakes, go.Task)));
        await AwaitHandshakesAsync(clients, stop);
        await AwaitPhaseAsync(clients, 1, stop);

        site.SlowDown(plan);
        var polled = plan.Kinds.Contains(LoadKind.Admin) ? Servers : [];
        var polling = Task.WhenAll(
            polled.Zip(site.AdminPorts, (each, port) => AdminLoad.RunAsync(each, port, end.Token)));
        go.SetResult();
        await AwaitPhaseAsync(clients, 2, stop);
        if (await expiring is { } fault && !WasDropped(plan.StoppedAt!.Value))
            _faults.Add(fault);
        var delayed = site.SpeedUp();
        await end.CancelAsync();
        await playing;
        clients.ForEach(client => client.Dispose());
        if (checksReaders)
            JudgeReaders(clients);

        _figures.AddRange(
            $"{clients.Sum(client => client.Replies)} replies", $"{clients.Sum(client => client.Errors)} errors",
            $"{clients.Sum(client => client.Events)} events", $"{clients.Count(client => client.IsLost)} closed",
            $"{clients.Count(client => !client.IsLost && client.PhasesDone < 2)} unfinished");
        if (polled.Count > 0)
            _figures.Add($"{(await polling).Sum()} admin answers");
        if (plan.SlowDisks.Length > 0)
            _figures.Add($"{delayed} slow fsyncs");
    }

    private void JudgeReaders(List<LoadClient> clients)
    {
        var closed = plan.Clients.Where((_, index) => clients[index] is { WasAdmitted: true, IsLost: true });
        foreach (var ofServer in closed.GroupBy(script => script.Server))
        {
            if (WasDropped(ofServer.Key) || WasOverfilled(ofServer.Key))
                _figures.Add($"the readers of server {ofServer.Key + 1} are not judged");
            else
                _faults.AddRange(LoadPlan.JudgeClosed(ofServer));
        }
    }

    // Such a follower closes all its connections, and the timeouts of their sessions start again.
    private bool WasDropped(int server) => Servers[^1].WholeOutput.Contains(
        $"server {server + 1} was disconnected: its network or disk cannot keep up", StringComparison.Ordinal);

    // Traffic cannot cause this: only the tree, the watches, the sessions and the connections count.
    private bool WasOverfilled(int server) =>
        Servers[server].WholeOutput.Contains(", because memory is short", StringComparison.Ordinal);

    // On a slow machine, thousands of TLS handshakes outlast a phase. Most of the load would then be missing, and a new
    // leader expires no session while clients wait for their handshakes.
    private async Task AwaitHandshakesAsync(List<LoadClient> clients, CancellationToken stop)
    {
        for (var second = 0; second < HandshakeSeconds && AllRun; second++)
        {
            if (clients.TrueForAll(client => client.WasAdmitted || client.IsLost))
                return;
            await Task.Delay(1_000, stop);
        }
    }

    // A phase ends early once all requests are answered, and no event has arrived for a second.
    private async Task AwaitPhaseAsync(List<LoadClient> clients, int phase, CancellationToken stop)
    {
        var before = -1L;
        for (var second = 0; second < PhaseSeconds && AllRun; second++)
        {
            await Task.Delay(1_000, stop);
            NotePeaks();
            var events = clients.Sum(client => client.Events);
            var isDone = clients.TrueForAll(client => client.IsLost || client.PhasesDone >= phase);
            if (isDone && events == before)
                return;
            before = isDone ? events : -1;
        }
    }

    private async Task AwaitRecoveryAsync(CancellationToken stop)
    {
        var clock = Stopwatch.StartNew();
        for (var server = 0; server < Servers.Count; server++)
        {
            while (AllRun && await FindRefusalAsync(server, stop) is { } refusal)
            {
                if (clock.Elapsed.TotalSeconds > RecoverySeconds)
                {
                    _faults.Add($"{RecoverySeconds} s after the load, server {server + 1} still refuses: {refusal}");
                    return;
                }

                NotePeaks();
                await Task.Delay(500, stop);
            }
        }

        if (AllRun)
            _figures.Add($"recovered in {clock.Elapsed.TotalSeconds:F0} s");
    }

    // A new client needs a part of each share: a connection, a large request, the tree, a large reply and a watch.
    private async Task<string?> FindRefusalAsync(int server, CancellationToken stop)
    {
        try
        {
            using var tcp = new TcpClient("127.0.0.1", PortOf(server));
            await using Stream stream = Tls is null ? tcp.GetStream() : new SslStream(tcp.GetStream());
            if (stream is SslStream secure)
                await secure.AuthenticateAsClientAsync(Tls!, stop).WaitAsync(TimeSpan.FromSeconds(PhaseSeconds), stop);
            using var client = await RawClient.OpenAsync(stream);
            var path = $"/after-{client.SessionId:x}";
            var create = Ask.Create(path, new byte[1_000_000], CreateMode.Ephemeral);
            foreach (var ask in (Ask[])[create, Ask.GetData(path, watch: true), Ask.Close])
            {
                if ((await client.CallAsync(ask)).Error is not ErrorCode.Ok and var error)
                    return $"{ask.Op} fails with {error}";
            }

            return await AdminLoad.IsServedAsync(site.AdminPorts[server], stop) ? null : "an admin command fails";
        }
        catch (Exception e) when (LoadClient.IsDisconnection(e))
        {
            return e.Message;
        }
    }

    private void NotePeaks()
    {
        foreach (var (index, server) in Servers.Index())
            _peaks[index] = Math.Max(_peaks[index], server.PeakResidentBytes());
    }
}
