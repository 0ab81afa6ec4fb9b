using Microsoft.Extensions.Logging;
using Quoll.Server.Config;
using Quoll.Server.Files;
using Quoll.Server.Tls;

namespace Quoll.Server.Host;

/// <summary>
/// Reloads the configuration for SIGHUP and for <c>quoll reload</c>, one reload at a time. It outlives a restart within
/// the process.
/// </summary>
/// <param name="source">The sources of the configuration.</param>
/// <param name="first">The configuration with which the process has started.</param>
/// <param name="takeSignal">Returns true if SIGHUP has arrived since its last call; null without that signal.</param>
/// <param name="logger">Receives the results.</param>
internal sealed class Reloader(ConfigSource source, ServerConfig first, Func<bool>? takeSignal, ILogger logger)
{
    /// <summary>The category of the log for reloads.</summary>
    public const string LogCategory = "Quoll.Server.Reload";

    private const int MaxListed = 100;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ForWriters = TimeSpan.FromMilliseconds(200);

    private bool _cannotLook;

    /// <summary>The configuration of the start, with all reloads.</summary>
    public ServerConfig Config { get; private set; } = first;

    /// <summary>The time that the sources need to notice a changed file, if they keep a copy of it.</summary>
    public TimeSpan SourcesLag { get; init; }

    /// <summary>Serves reloads until the token is cancelled, or the peer fails.</summary>
    public async Task RunAsync(ServerHost host, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(LookEvery);
        while (await timer.WaitForNextTickAsync(stop))
        {
            var requests = TakeRequests();
            if (takeSignal?.Invoke() != true && requests.Count == 0)
                continue;
            await Task.Delay(SourcesLag, stop);
            var result = await ReloadAsync(host, stop);
            foreach (var line in result.Lines)
            {
                LogLine logged = result.IsApplied
                    ? new(492, LogLevel.Information, $"{line}")
                    : new(493, LogLevel.Error, $"{line}");
                logged.WriteTo(logger);
            }

            requests.ForEach(request => Answer(request, result));
        }
    }

    private async Task<ReloadResult> ReloadAsync(ServerHost host, CancellationToken stop)
    {
        var (read, plan) = await PlanAsync(host, stop);
        var name = Config.File ?? "the configuration";
        var warnings = read.Warnings.Select(warning => $"warning: {warning}");
        if (plan is null)
        {
            var errors = read.Errors.Select(error => $"error: {error}");
            return new(false, [$"did not reload {name}: all settings stay as they were", .. errors, .. warnings]);
        }

        var revoked = host.Revoked;
        var closed = await host.ReloadAsync(plan.Next);
        Config = ReloadableKeys.Merge(Config, plan.Next);
        List<string> lines =
        [
            $"reloaded {name}: {plan.Changed.Count} changed, {plan.NeedRestart.Count} waiting for a restart",
            .. plan.Changed.Select(change => $"changed: {change}"),
            .. plan.NeedRestart.Select(change => $"needs a restart: {change}"),
            .. warnings,
            .. host.Revoked.Beyond(revoked).Take(MaxListed).Select(name => $"revoked: {name}"),
            .. revoked.Beyond(host.Revoked).Take(MaxListed).Select(name => $"warning: accepted again: {name}"),
            .. host.Certificates.Revoked.Warnings.Select(warning => $"warning: {warning}"),

            // An unusable certificate does not refuse the reload, which may be about to lock out a stolen key.
            .. host.Certificates.Reload(),
        ];
        if (closed > 0)
            lines.Add($"closed connections of removed or changed users: {closed}");
        return new(true, lines);
    }

    private async Task<(ConfigReport Read, ReloadPlan? Plan)> PlanAsync(ServerHost host, CancellationToken stop)
    {
        try
        {
            var read = await source.ReadAgainAsync(() => Task.Delay(ForWriters, stop));
            var plan = ReloadPlan.Of(host.Config, read);
            RevokedList.Read(plan?.Next.Tls.RevokedFile);
            return (read, plan);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // No content of a file may end a running server, or its later reloads.
            var failed = new ConfigReport();
            failed.Error(new ConfigProblem($"could not be read or validated: {e.Message}", null, Config.File, null));
            return (failed, null);
        }
    }

    private List<ReloadRequest> TakeRequests()
    {
        try
        {
            var requests = ReloadRequest.TakeAll(Config.Storage.DataDir);
            _cannotLook = false;
            return requests;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!_cannotLook)
                LogFailure(e);
            _cannotLook = true;
            return [];
        }
    }

    private void Answer(ReloadRequest request, ReloadResult result)
    {
        try
        {
            request.Answer(result);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogFailure(e);
        }
    }

    private void LogFailure(Exception e)
    {
        LogLine line = new(494, LogLevel.Warning,
            $"'quoll reload' does not work, because the server cannot access the reload request files in dataDir "
            + $"({e.Message}){(takeSignal is null ? "" : ". To reload, send SIGHUP instead")}");
        line.WriteTo(logger);
    }
}
