namespace Quoll.Cli;

/// <summary>Reads keys, including Ctrl+C, while the program does other work.</summary>
internal sealed class Keys : IDisposable
{
    private Task<ConsoleKeyInfo>? _next;

    public Keys() => Console.TreatControlCAsInput = true;

    /// <summary>
    /// Returns the next key; null if none is pressed in time. The read remains pending and takes the next key, so call this again until a
    /// key arrives.
    /// </summary>
    public async Task<ConsoleKey?> NextAsync(TimeSpan timeout, CancellationToken stop)
    {
        _next ??= Task.Run(() => Console.ReadKey(intercept: true));
        try
        {
            var key = await _next.WaitAsync(timeout, stop);
            _next = null;
            return key.Key;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    public void Dispose() => Console.TreatControlCAsInput = false;
}
