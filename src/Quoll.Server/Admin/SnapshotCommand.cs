using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Quoll.Server.Api;
using Quoll.Storage;

namespace Quoll.Server.Admin;

/// <summary>The command <c>snapshot</c>: writes a snapshot of the newest state, and sends the file.</summary>
internal sealed class SnapshotCommand(AdminSettings settings, Gate gate, DataDirectory directory, PeerLoop loop) : IDisposable
{
    public const string Name = "snapshot";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private readonly SemaphoreSlim _one = new(1);
    private long? _lastAt;

    /// <exception cref="ApiException">The caller may not have a snapshot.</exception>
    public async Task<HttpAnswer> AnswerAsync(HttpRequest request)
    {
        if (!settings.SendsSnapshots)
            return Refuse(StatusCodes.Status503ServiceUnavailable, "This command is off (admin.snapshot.enabled).");
        if (request.Headers.Authorization.ToString().Split(' ')[0] is not { Length: > 0 } scheme)
            return Refuse(StatusCodes.Status401Unauthorized, "Auth info is missing for the command");
        await CheckAsync(gate.Identify(request), scheme);
        if (!await _one.WaitAsync(0))
            return Refuse(StatusCodes.Status429TooManyRequests, "Another snapshot is being written for this command.");
        try
        {
            if (_lastAt is { } before && Stopwatch.GetElapsedTime(before) < settings.SnapshotPause)
                return Refuse(StatusCodes.Status429TooManyRequests, "The last snapshot is too recent (admin.rateLimiterIntervalInMS).");
            _lastAt = Stopwatch.GetTimestamp();
            return await FindAsync(request.HttpContext.RequestAborted) is var (last, path)
                ? Answer(last, new FileInfo(path), isSent: request.Query["streaming"] != "false")
                : Refuse(StatusCodes.Status500InternalServerError, $"There was no snapshot within {Patience.TotalSeconds} s: see the log.");
        }
        finally
        {
            _one.Release();
        }
    }

    public void Dispose() => _one.Dispose();

    private async Task CheckAsync(Caller caller, string scheme)
    {
        gate.Admit(caller);
        var identities = caller.Identities;
        var isOwner = await loop.AskAsync(peer =>
            scheme == "ip" ? peer.Introspection.AddressOwnsRoot(identities) : peer.Introspection.OwnsRoot(identities));
        if (isOwner)
            return;

        // A wrong digest password shows only here.
        if (scheme == "digest")
            gate.OnFailed(caller, scheme, caller.User, "it may not have a snapshot");
        throw ApiException.NoAuth(
            "A snapshot has the data of all znodes: only the superuser may read it, and users or addresses to which the ACL of / "
            + "grants everything by name.");
    }

    private async Task<(string Last, string Path)?> FindAsync(CancellationToken stop)
    {
        var last = await loop.AskAsync(peer => peer.LastProcessed);
        for (var waited = TimeSpan.Zero; waited < Patience; waited += Pause)
        {
            if (DataFiles.Snapshots(directory.Disk, directory.Snapshots) is [.., var (zxid, path)] && zxid >= last)
                return ($"{zxid}", path);
            loop.Tell(peer => peer.BeginSnapshot());
            await Task.Delay(Pause, stop);
        }

        return null;
    }

    private static HttpAnswer Answer(string last, FileInfo file, bool isSent)
    {
        var answer = isSent
            ? new HttpAnswer(StatusCodes.Status200OK, "application/octet-stream", "") { Write = target => SendAsync(file, target) }
            : Json(StatusCodes.Status200OK, null);
        return answer with { Headers = [("last_zxid", last), ("snapshot_size", $"{file.Length}")] };
    }

    private static async Task SendAsync(FileInfo file, Stream target)
    {
        await using var content = file.OpenRead();
        await content.CopyToAsync(target);
    }

    private static HttpAnswer Refuse(int status, string why) => Json(status, why);

    private static HttpAnswer Json(int status, string? error) => new(status, "application/json", AdminCommands.Write(Name, _ => error));
}
