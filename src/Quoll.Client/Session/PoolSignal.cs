namespace Quoll.Client.Session;

/// <summary>Completes when the thread pool reaches it.</summary>
internal sealed class PoolSignal : IThreadPoolWorkItem
{
    private readonly TaskCompletionSource _come = new();

    public Task Task => _come.Task;

    public void Execute() => _come.SetResult();
}
