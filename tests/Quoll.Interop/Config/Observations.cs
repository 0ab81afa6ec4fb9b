using System.Diagnostics;
using System.Net.Sockets;
using Quoll.Interop.Clients;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Config;

/// <summary>The servers and observations that the tests of keys share.</summary>
internal static class Observations
{
    public const string Prometheus = "metricsProvider.className=PrometheusMetricsProvider";

    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The settings with which no session expires during a test.</summary>
    public static readonly string[] LastingSessions = ["minSessionTimeout=600000", "maxSessionTimeout=600000"];

    public static Task<ServerProcess> StartAsync(params string[] settings) => ServerProcess.StartAsync(ServerKind.Quoll, settings);

    /// <summary>Starts an ensemble of one server. It has the ports for other servers, and no client has connected to it yet.</summary>
    public static Task<EnsembleRun> StartAloneAsync(params string[] settings) =>
        EnsembleRun.StartAsync(EnsemblePlan.Of(1, ["standaloneEnabled=false", .. settings]));

    public static async Task RestartAsync(ServerProcess server, params string[] settings)
    {
        await server.StopAsync();
        server.Configure(settings);
        await server.StartAsync();
    }

    /// <summary>Sets these keys in the server's file, and returns the lines of <c>quoll reload</c>.</summary>
    public static Task<string[]> ReloadAsync(ServerProcess server, params string[] settings)
    {
        var keys = settings.Select(setting => setting.Split('=')[0]);
        var others = File.ReadAllLines(server.ConfigFile).ExceptBy(keys, line => line.Split('=')[0]);
        File.WriteAllLines(server.ConfigFile, [.. others, .. settings]);
        return new QuollShell(server.Address).DoAsync("reload", server.ConfigFile);
    }

    /// <summary>Returns null if the server closes the connection instead of answering.</summary>
    public static async Task<RawClient?> TryOpenAsync(ServerProcess server, RawClient? resumes = null)
    {
        try
        {
            return await RawClient.OpenAsync(server.Port, resumes: resumes);
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            return null;
        }
    }

    /// <summary>Returns the error of a login by the scheme <c>digest</c>.</summary>
    public static async Task<ErrorCode> LogInAsync(RawClient client, string userAndPassword) =>
        (await client.CallAsync(Ask.AddAuth("digest", userAndPassword))).Error;

    /// <summary>Returns the system's lines about TCP sockets, by the options and the filter of <c>ss</c>.</summary>
    public static async Task<IReadOnlyList<string>> SocketsAsync(string arguments)
    {
        Prerequisites.Require("ss");
        using var ss = ClientProgram.Start("ss", ["-Htn", .. arguments.Split(' ')]);
        return await ss.FinishAsync();
    }

    /// <summary>Waits until a socket that fits this filter has the timer of TCP's keep-alive.</summary>
    public static Task UntilKeptAliveAsync(string filter) => Deadline.UntilAsync(
        WaitTimeout, $"keep-alive for {filter}",
        async () => (await SocketsAsync($"-o {filter}")).Any(line => line.Contains("timer:(keepalive", StringComparison.Ordinal)));

    /// <summary>Checks that something lasts for a time, or longer. By this process's clock, a server's timer may fire early.</summary>
    public static async Task AssertLastsAsync(int milliseconds, Func<Task> wait)
    {
        var clock = Stopwatch.StartNew();
        await wait();
        Assert.InRange(clock.ElapsedMilliseconds, milliseconds - 200, long.MaxValue);
    }
}
