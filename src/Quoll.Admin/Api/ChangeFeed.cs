using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Protocol;
using Quoll.Server;
using Quoll.Storage;
using Quoll.Tools.Backups;

namespace Quoll.Admin.Api;

/// <summary>Sends one reader the changes after a zxid, as lines of JSON (<c>docs/program/changes.md</c>).</summary>
/// <param name="subject">The server.</param>
/// <param name="query">The reader's question.</param>
/// <param name="identify">Returns the reader's present identities, or throws if it is no longer admitted.</param>
/// <param name="send">Sends bytes to the reader.</param>
internal sealed class ChangeFeed(
    AdminSubject subject, FeedQuery query, Func<Task<ProvedIdentity[]>> identify,
    Func<ReadOnlyMemory<byte>, CancellationToken, Task> send)
{
    private const int MaxFeeds = 32;
    private const int BufferBytes = 512 * 1024;
    private static readonly SemaphoreSlim Places = new(MaxFeeds);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MarkEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxStall = TimeSpan.FromMinutes(1);

    private ProvedIdentity[] _identities = [];
    private long _sentAt;

    /// <summary>Sends lines until the feed ends, or its reader leaves.</summary>
    /// <exception cref="ApiException">The feed cannot start; nothing was sent.</exception>
    public async Task RunAsync(CancellationToken left)
    {
        using var memory = new MemoryReservation(subject.Loop.Memory, MemoryPart.Admin);
        memory.Demand(BufferBytes);
        if (!await Places.WaitAsync(TimeSpan.Zero, CancellationToken.None))
            throw Unavailable("busy", $"Too many change feeds: this server allows {MaxFeeds}.");
        try
        {
            var (reader, newest) = await StartAsync(bytes => memory.Resize(BufferBytes + bytes), left);
            var writer = new FeedWriter(CheckIdentitiesAsync, SendAsync);
            await writer.SendAsync(await FollowAsync(reader, writer, query.Follows ? null : newest, left));
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            // The reader has left or stalled, or the server stops. Without a last line, the feed is incomplete.
        }
        finally
        {
            Places.Release();
        }
    }

    private static ApiException Unavailable(string code, string text) =>
        new(StatusCodes.Status503ServiceUnavailable, code, text);

    private static bool IsOfDisk(Exception e) =>
        e is IOException or StorageException or InvalidDataException or UnauthorizedAccessException;

    private async Task<(FeedReader Reader, Zxid Newest)> StartAsync(Action<long> reserve, CancellationToken left)
    {
        _identities = await identify();
        var access = await subject.Loop.AskAsync(peer => peer.Introspection.Access);
        var acls = new LoggedAcls(access, _identities, query.Below);
        var reader = new FeedReader(BackupSource.Of(subject.Directory), subject.Loop, query, acls, reserve, left);
        await OwnLog.AwaitAsync(subject.Loop, left);
        var newest = await CommittedAsync(query.After ?? default, left);
        try
        {
            await reader.SeekAsync(newest);
            return (reader, newest);
        }
        catch (Exception e) when (IsOfDisk(e))
        {
            throw Unavailable("disk", e.Message);
        }
    }

    // Returns the last line.
    private async Task<FeedLine> FollowAsync(FeedReader reader, FeedWriter writer, Zxid? end, CancellationToken left)
    {
        var done = reader.Last;
        try
        {
            await writer.SendAsync(new(FeedLine.Progress, $"{done}"));
            while (!(done >= end))
            {
                var committed = end ?? await CommittedAsync(done, left);
                await reader.CopyAsync(committed, writer);
                await writer.FlushAsync();
                done = reader.Last;
                if (Stopwatch.GetElapsedTime(_sentAt) >= MarkEvery)
                {
                    await CheckIdentitiesAsync();
                    await writer.SendAsync(new(FeedLine.Progress, $"{done}"));
                }

                if (done == committed && end is null)
                    await Task.Delay(LookEvery, left);
            }

            return new(FeedLine.End, $"{done}");
        }
        catch (Exception e) when (e is ApiException || IsOfDisk(e))
        {
            return new(FeedLine.Failure, $"{done}") { Error = new((e as ApiException)?.Code ?? "disk", e.Message) };
        }
    }

    // An election takes a moment, and so does a transaction that the reader has seen at another server.
    private async Task<Zxid> CommittedAsync(Zxid least, CancellationToken left)
    {
        for (var start = Stopwatch.GetTimestamp(); ; await Task.Delay(LookEvery, left))
        {
            var committed = await subject.Loop.AskAsync(peer => peer.Introspection.LastCommitted);
            if (committed >= least)
                return committed.Value;
            if (Stopwatch.GetElapsedTime(start) < Patience)
                continue;
            throw committed is null
                ? Unavailable("no-quorum", "This server has no quorum.")
                : new(StatusCodes.Status409Conflict, "ahead",
                    $"This server has not reached zxid {least} yet: it is at {committed}.");
        }
    }

    private async Task CheckIdentitiesAsync()
    {
        var present = await identify();
        if (_identities.Any(old => !present.Any(each => (each.Scheme, each.Name) == (old.Scheme, old.Name))))
        {
            throw new ApiException(StatusCodes.Status401Unauthorized, "signed-out",
                "The credentials of this change feed are no longer valid. Log in again.");
        }
    }

    private async Task SendAsync(ReadOnlyMemory<byte> bytes)
    {
        using var stalled = new CancellationTokenSource(MaxStall);
        await send(bytes, stalled.Token);
        _sentAt = Stopwatch.GetTimestamp();
    }
}
