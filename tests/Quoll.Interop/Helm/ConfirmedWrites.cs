using System.Collections.Concurrent;
using Quoll.Client;

namespace Quoll.Interop.Helm;

/// <summary>Creates znodes in one session, and remembers those that a server has confirmed.</summary>
internal sealed class ConfirmedWrites : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _names = [];
    private readonly PeriodicTimer _pace = new(TimeSpan.FromMilliseconds(10));
    private readonly ZooKeeperClient _client;
    private readonly Task _writing;

    public ConfirmedWrites(ZooKeeperClient client)
    {
        _client = client;
        _writing = WriteAsync();
    }

    /// <summary>Waits for further writes, and checks that each server has all of them, and the first session.</summary>
    public async Task AssertKeptAsync(IEnumerable<Pod> pods)
    {
        var before = _names.Count;
        await Recipes.Faults.UntilAsync("further writes", () => _names.Count > before + 5 || _writing.IsCompleted);
        if (_writing.IsCompleted)
            await _writing;
        var confirmed = _names.ToArray();
        foreach (var pod in pods)
        {
            var listed = (await pod.ExecAsync("sh", "-c", "quoll sync / && quoll ls /")).Success();
            Assert.Empty(confirmed.Except(listed.Split('[', ']', ',', ' ', '\n')));
        }
    }

    public async ValueTask DisposeAsync()
    {
        _pace.Dispose();
        await _client.DisposeAsync();
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WriteAsync()
    {
        await _client.CreateAsync("/session", "", Protocol.CreateMode.Ephemeral);
        _names.Enqueue("session");
        for (var number = 0; await _pace.WaitForNextTickAsync(); number++)
        {
            try
            {
                await _client.CreateAsync($"/n{number}");
                _names.Enqueue($"n{number}");
            }
            catch (ConnectionLossException e)
            {
                TestContext.Current.TestOutputHelper?.WriteLine($"n{number} is not confirmed: {e.Message}");
            }
        }
    }
}
