using System.Diagnostics;
using System.Globalization;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Interop.Recipes;

/// <summary>Runs in its own process: holds a lock, writes under it until a write is refused, and prints each step.</summary>
internal static class HolderProgram
{
    /// <summary>The argument that starts this program instead of the tests.</summary>
    public const string Verb = "hold-a-lock";

    // A step of a running process takes less; a step with a suspension until the session has expired takes more.
    private static readonly TimeSpan Sleep = TimeSpan.FromSeconds(1);

    public static async Task<int> RunAsync(string connectionString, string sessionSeconds)
    {
        await using var client = await ZooKeeperClient.ConnectAsync(new ZooKeeperClientOptions
        {
            ConnectionString = connectionString,
            SessionTimeout = TimeSpan.FromSeconds(double.Parse(sessionSeconds, CultureInfo.InvariantCulture)),
        });
        var held = await new DistributedLock(client, "/lock").AcquireAsync();
        Say("holds");
        if (!await WorkAsync(held))
            return 1;
        await held.DisposeAsync();
        Say("released");
        return 0;
    }

    private static async Task<bool> WorkAsync(LockHandle held)
    {
        var hasSlept = false;
        while (true)
        {
            var begun = Stopwatch.GetTimestamp();
            string? refusal = null;
            try
            {
                await held.Fenced.SetAsync("/data", "the holder"u8.ToArray());
            }
            catch (Exception e) when (e is ZooKeeperException or LockLostException)
            {
                refusal = $"{e.GetType().Name}: {e.Message}";
                if (e is LockLostException && hasSlept)
                {
                    Say("refused");
                    return true;
                }
            }

            if (hasSlept || (refusal is null && Stopwatch.GetElapsedTime(begun) < Sleep))
                continue;

            // The suspension may have begun after a write's result had arrived. Then the token must have fired before the next result.
            if (refusal is null && !held.Lost.IsCancellationRequested)
                continue;

            hasSlept = true;
            if (!held.Lost.IsCancellationRequested)
            {
                Console.WriteLine($"failed: the token had not fired ({refusal ?? "written"})");
                return false;
            }

            Say("the token came first");
            if (refusal is not null && refusal.StartsWith(nameof(LockLostException), StringComparison.Ordinal))
            {
                Say("refused");
                return true;
            }
        }
    }

    private static void Say(string step) => Console.WriteLine($"ok {step}");
}
