namespace Quoll.Cli;

/// <summary>
/// Sends writes without waiting for each reply: a server processes the requests of a session in order. The number of writes in progress is
/// limited, and the first failure is thrown.
/// </summary>
internal sealed class OrderedWrites
{
    private const int Max = 256;
    private readonly Queue<Task> _underWay = new();

    public int Done { get; private set; }

    public async ValueTask AddAsync(Task write)
    {
        _underWay.Enqueue(write);
        if (_underWay.Count == Max)
            await TakeAsync();
    }

    public async ValueTask FinishAsync()
    {
        while (_underWay.Count > 0)
            await TakeAsync();
    }

    private async ValueTask TakeAsync()
    {
        await _underWay.Dequeue();
        Done++;
    }
}
