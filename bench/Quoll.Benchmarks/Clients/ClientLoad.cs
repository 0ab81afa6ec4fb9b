using System.Diagnostics;
using System.Globalization;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Benchmarks.Clients;

/// <summary>
/// The .NET client's part of <c>bench/clients.sh</c>. It does the same work as <c>zkclient.c</c> and <c>kazooload.py</c>, and prints the
/// time and CPU time that this process needs, in fields "name=value".
/// </summary>
internal static class ClientLoad
{
    private const string Usage = """
        client HOST:PORT reads PATH OUTSTANDING SECONDS
        client HOST:PORT locks PATH OUTSTANDING SECONDS
        client HOST:PORT resume|resync PATH ROUNDS
        client HOST:PORT proxy PORT DELAY_MS
        client HOST:PORT recipes < LOADS
        """;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(2);

    public static async Task<int> RunAsync(string[] args)
    {
        switch (args)
        {
            case [var server, "reads", var path, var outstanding, var seconds]:
                await ReadsAsync(server, path, int.Parse(outstanding, CultureInfo.InvariantCulture), Seconds(seconds));
                return 0;
            case [var server, "locks", var path, var outstanding, var seconds]:
                await LocksAsync(server, path, int.Parse(outstanding, CultureInfo.InvariantCulture), Seconds(seconds));
                return 0;
            case [var server, "resume" or "resync", var path, var rounds]:
                await new CacheReturn(server, path)
                    .MeasureAsync(int.Parse(rounds, CultureInfo.InvariantCulture), overflows: args[1] == "resync");
                return 0;
            case [var server, "proxy", var port, var delay]:
                await new DelayProxy(server, Milliseconds(delay)).RunAsync(int.Parse(port, CultureInfo.InvariantCulture));
                return 0;
            case [var proxy, "recipes"]:
                await RecipeLoad.RunAsync(proxy);
                return 0;
            default:
                await Console.Error.WriteLineAsync(Usage);
                return 2;
        }
    }

    private static TimeSpan Seconds(string text) => TimeSpan.FromSeconds(double.Parse(text, CultureInfo.InvariantCulture));

    private static TimeSpan Milliseconds(string text) => TimeSpan.FromMilliseconds(double.Parse(text, CultureInfo.InvariantCulture));

    private static async Task ReadsAsync(string server, string path, int outstanding, TimeSpan time)
    {
        await using var client = await ZooKeeperClient.ConnectAsync(server);
        var data = (await client.GetAsync(path)).Data.Length;
        await MeasureAsync(WarmUp, outstanding, RepeatAsync);
        var spent = await MeasureAsync(time, outstanding, RepeatAsync);
        Console.WriteLine(Invariant($"{spent} bytes={(double)spent.Bytes / spent.Count - data:0}"));

        async Task<long> RepeatAsync(int caller, Func<bool> goesOn)
        {
            var count = 0L;
            for (; goesOn(); count++)
                await client.GetAsync(path);
            return count;
        }
    }

    private static async Task LocksAsync(string server, string path, int outstanding, TimeSpan time)
    {
        await using var client = await ZooKeeperClient.ConnectAsync(server);
        await MeasureAsync(WarmUp, outstanding, RepeatAsync);
        Console.WriteLine(Invariant($"{await MeasureAsync(time, outstanding, RepeatAsync)}"));

        async Task<long> RepeatAsync(int caller, Func<bool> goesOn)
        {
            var theLock = new DistributedLock(client, $"{path}/{caller}");
            var count = 0L;
            for (; goesOn(); count++)
                await (await theLock.AcquireAsync()).DisposeAsync();
            return count;
        }
    }

    private static async Task<Spent> MeasureAsync(TimeSpan time, int callers, Func<int, Func<bool>, Task<long>> repeat)
    {
        using var process = Process.GetCurrentProcess();
        var cpu = process.TotalProcessorTime;
        var bytes = GC.GetTotalAllocatedBytes();
        var watch = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(caller => repeat(caller, () => watch.Elapsed < time)));
        process.Refresh();
        return new Spent(counts.Sum(), watch.Elapsed, process.TotalProcessorTime - cpu, GC.GetTotalAllocatedBytes() - bytes);
    }

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private sealed record Spent(long Count, TimeSpan Time, TimeSpan Cpu, long Bytes)
    {
        public override string ToString() =>
            Invariant($"ops={Count} seconds={Time.TotalSeconds:0.000} cpu={Cpu.TotalSeconds:0.000}");
    }
}
