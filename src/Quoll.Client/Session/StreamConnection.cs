namespace Quoll.Client.Session;

/// <summary>
/// A connection that runs asynchronously, on the pool or a test's scheduler. A stream from the option <c>Connect</c>
/// needs that: it may not support blocking calls, or never end them.
/// </summary>
internal sealed class StreamConnection(SessionHost host, int number, ServerAddress server)
    : Connection(host, number, server)
{
    private const int MaxBeforeYield = 1 << 20;
    private Stream? _stream;

    public override void Open() => Host.Schedule(new Errand(RunAsync));

    public override void Close() => Host.Schedule(new Errand(EndAsync));

    public override async void Execute()
    {
        try
        {
            if (!Host.TryBeginSending(this, wasQueued: true))
                return;
            while (Host.TakeOutput(this) is { } output)
            {
                await WriteAsync(output.WrittenMemory).ConfigureAwait(false);
                OnSent(output);
            }
        }
        catch (Exception e) when (IsExpected(e))
        {
            OnFailed(e);
        }
    }

    private async Task EndAsync()
    {
        try
        {
#pragma warning disable CA1849 // This errand already runs on its own.
            Ended.Cancel();
#pragma warning restore CA1849
            if (Volatile.Read(ref _stream) is { } stream)
                await stream.DisposeAsync().ConfigureAwait(false);
        }
#pragma warning disable CA1031 // The program's own stream may throw any exception when it is closed.
        catch (Exception)
#pragma warning restore CA1031
        {
            return;
        }
    }

    private async Task RunAsync()
    {
        if (await TryDialAsync().ConfigureAwait(false) is not { } stream)
            return;
        try
        {
            Volatile.Write(ref _stream, stream);
            if (Ended.IsCancellationRequested)
            {
                await stream.DisposeAsync().ConfigureAwait(false);
                return;
            }

            OnOpened(stream);
            await ReceiveAsync(stream).ConfigureAwait(false);
        }
        catch (Exception e) when (IsExpected(e))
        {
            OnFailed(e);
        }
    }

    private async ValueTask<Stream?> TryDialAsync()
    {
        try
        {
            return await ServerDialer.DialAsync(Host.Options, Server, Ended.Token).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // The program's own code may throw any exception.
        catch (Exception e)
#pragma warning restore CA1031
        {
            OnDialFailed(e);
            return null;
        }
    }

    private async Task ReceiveAsync(Stream stream)
    {
        var sinceYield = 0;
        while (true)
        {
            int count;
            try
            {
                count = await stream.ReadAsync(Room, Ended.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (!IsExpected(e))
            {
                // The program's own stream may throw any exception.
                throw new IOException(e.Message, e);
            }

            if (!OnRead(count))
                return;
            if (Host.UntilCapacityAsync() is { IsCompleted: false } room)
                await room.WaitAsync(Ended.Token).ConfigureAwait(false);

            // While data is available, this loop never waits. Without a yield, connections could take all threads.
            sinceYield += count;
            if (sinceYield < MaxBeforeYield)
                continue;
            sinceYield = 0;
            await Host.YieldAsync().ConfigureAwait(false);
        }
    }

    private async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await _stream!.WriteAsync(bytes, Ended.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (!IsExpected(e))
        {
            throw new IOException(e.Message, e);
        }
    }

    /// <summary>An operation that nobody awaits. An unexpected exception ends the program, and is not lost.</summary>
    private sealed class Errand(Func<Task> run) : IThreadPoolWorkItem
    {
        public async void Execute() => await run().ConfigureAwait(false);
    }
}
