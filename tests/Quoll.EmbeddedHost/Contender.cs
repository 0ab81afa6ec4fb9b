using System.Text;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.EmbeddedHost;

/// <summary>
/// Takes a lock again and again, and appends each token to a file that all copies share. The kernel's lock on that file
/// reveals a second holder, who then creates a file with the suffix <c>.overlap</c>.
/// </summary>
internal static class Contender
{
    /// <summary>The value of <c>EWOULDBLOCK</c>.</summary>
    private const int FileIsLocked = 11;

    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(20);

    // An unexpected exception ends the process, so that the test notices it.
    public static void Start(ZooKeeperClient client, string journal, CancellationToken stop) =>
        new Thread(() => RunAsync(client, journal, stop).GetAwaiter().GetResult()) { IsBackground = true }.Start();

    private static async Task RunAsync(ZooKeeperClient client, string journal, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await using var held = await new DistributedLock(client, "/lock").AcquireAsync(stop);
                await using var file = new FileStream(journal, FileMode.Append, FileAccess.Write, FileShare.None, 0);
                await held.Fenced.PutAsync("/holder", $"{held.FencingToken}", cancellationToken: stop);
                await file.WriteAsync(Encoding.ASCII.GetBytes($"{held.FencingToken} {Environment.ProcessId}\n"), stop);
                await Task.Delay(Work, stop);
            }
            catch (IOException e) when (e.HResult == FileIsLocked)
            {
                await File.WriteAllTextAsync($"{journal}.overlap", "", CancellationToken.None);
                return;
            }
            catch (Exception e) when (e is ZooKeeperException or LockLostException || stop.IsCancellationRequested)
            {
                Console.WriteLine($"an attempt to hold the lock has failed: {e.Message}");
            }
        }
    }
}
