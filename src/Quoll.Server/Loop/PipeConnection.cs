using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Threading.Tasks.Sources;
using Microsoft.AspNetCore.Connections;
using Quoll.Core;
using Quoll.Hosting.Clients;

namespace Quoll.Server.Loop;

/// <summary>A client's connection that a task reads from pipes: within the process, or without epoll.</summary>
internal sealed class PipeConnection(ConnectionContext context, PeerLoop loop, string address)
    : ClientConnection(context, loop, address), IValueTaskSource
{
    /// <summary>Bytes in a flush. No more than that waits in the pipe, outside the budget for replies.</summary>
    private const int MaxFlush = 32 * 1024;

    /// <summary>
    /// After so many receives, the thread serves other connections. A socket keeps the thread that serves all sockets
    /// for as long as its next request has arrived when the last reply is sent.
    /// </summary>
    private const int ReceivesAtOnce = 16;

    [ThreadStatic]
    private static (long Connection, int Count) _receivesOfThread;

    private readonly PipeReader _input = context.Transport.Input;
    private readonly PipeWriter _output = context.Transport.Output;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ManualResetValueTaskSourceCore<bool> _taken = new() { RunContinuationsAsynchronously = true };
    private Task _flush = Task.CompletedTask;

    /// <summary>Reads until the connection ends, starting with the bytes already read.</summary>
    public async Task RunAsync(ReadOnlySequence<byte> first)
    {
        Post(ChannelEvent.Opened);
        try
        {
            for (var bytes = first; ;)
            {
                bytes = bytes.Slice(0, Math.Min(bytes.Length, Window));
                foreach (var segment in bytes)
                    Arrived.Append(segment.Span);
                _input.AdvanceTo(bytes.End);
                if (!IsOnlyReads() || !Loop.TryRead(this))
                    await PostAsync(ChannelEvent.Received);
                if (IsClosed)
                    return;

                // Read until the input ends, not until the connection is reported closed: the server processes requests
                // sent before the end.
                var result = await _input.ReadAsync();
                if (result.IsCanceled || (result.IsCompleted && result.Buffer.IsEmpty))
                    break;
                bytes = result.Buffer;
                if (HasHadItsShare())
                    await Task.Yield();
            }

            if (Socket is not null && OwesReplies)
            {
                Post(ChannelEvent.HalfClosed);
                await _closed.Task;
            }
        }
        catch (IOException e) when (e.GetBaseException() is CryptographicException)
        {
            Aborted ??= (CloseReason.InvalidRecord, 0);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or SocketException)
        {
            // The client disconnected.
        }
        finally
        {
            // The loop writes to the pipes, so they must exist until it has handled this input.
            await PostAsync(ChannelEvent.Closed);
        }
    }

    public override WriteResult Write(ReplyQueue replies, int share)
    {
        try
        {
            while (share > 0)
            {
                share -= MoveToPipe(replies, Math.Min(share, MaxFlush));
                var flush = _output.FlushAsync();
                if (!flush.IsCompletedSuccessfully)
                {
                    _flush = flush.AsTask();
                    break;
                }

                if (flush.Result.IsCompleted)
                    return WriteResult.Failed;
                if (replies.Length == 0)
                    return WriteResult.All;
            }

            return WriteResult.Blocked;
        }
#pragma warning disable CA1031 // If the socket has failed, any exception may follow. It must end only the connection.
        catch (Exception)
#pragma warning restore CA1031
        {
            return WriteResult.Failed;
        }
    }

    public override void AwaitRoom() => _ = AwaitFlushAsync(_flush);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _taken.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _taken.OnCompleted(continuation, state, token, flags);

    void IValueTaskSource.GetResult(short token) => _taken.GetResult(token);

    public override void ResumeReceiving() => _taken.SetResult(true);

    protected override void OnReleased() => _taken.SetResult(true);

    protected override void Finish()
    {
        _output.Complete();
        _input.CancelPendingRead();
        _closed.TrySetResult();
    }

    protected override void OnAborted()
    {
        Context.Abort();
        _input.CancelPendingRead();
        _closed.TrySetResult();
    }

    private ValueTask PostAsync(ChannelEvent what)
    {
        _taken.Reset();
        Post(what);
        return new ValueTask(this, _taken.Version);
    }

    private bool HasHadItsShare()
    {
        var (last, count) = _receivesOfThread;
        _receivesOfThread = (Client!.Number, last == Client.Number ? count + 1 : 1);
        return _receivesOfThread.Count % ReceivesAtOnce == 0;
    }

    // In one piece, because TLS sends each piece by a call of its own.
    private int MoveToPipe(ReplyQueue replies, int max)
    {
        var bytes = replies.Peek(max);
        bytes.CopyTo(_output.GetSpan(bytes.Length));
        _output.Advance(bytes.Length);
        replies.Remove(bytes.Length);
        return bytes.Length;
    }

    private async Task AwaitFlushAsync(Task flush)
    {
        await flush.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        Report(flush.IsCompletedSuccessfully ? ChannelEvent.Flushed : ChannelEvent.Failed);
        Loop.Run();
    }
}
