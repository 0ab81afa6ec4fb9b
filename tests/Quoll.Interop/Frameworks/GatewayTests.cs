
namespace Quoll.Interop.Frameworks;

/// <summary>Service discovery with Kestrel, HttpClient and YARP.</summary>
public sealed class GatewayTests() : RunningSamples(ShortSessions)
{
    [Fact]
    public async Task Requests_reach_the_living_instances_although_servers_are_killed()
    {
        var (gateway, first, second, third) = (LoopbackPorts.Free(), LoopbackPorts.Free(), LoopbackPorts.Free(), LoopbackPorts.Free());
        Start("Orders", $"--urls=http://127.0.0.1:{first}");
        var stopped = Start("Orders", $"--urls=http://127.0.0.1:{second}");
        await UntilAsync("both are registered", async () => await Client.ExistsAsync("/services/orders") is { NumChildren: 2 });
        Start("Gateway", $"--urls=http://127.0.0.1:{gateway}");
        await ReachAsync(first, second);

        await KillLeaderAsync();
        var killed = Start("Orders", $"--urls=http://127.0.0.1:{third}");
        await ReachAsync(first, second, third);

        stopped.Terminate();
        await stopped.FinishAsync();
        await ReachAsync(first, third);
        killed.Kill();
        await ReachAsync(first);

        foreach (var server in Ensemble.Running)
            server.Kill();
        await ReachAsync(first);

        async Task ReachAsync(params int[] ports)
        {
            await UntilAsync($"YARP reaches {ports.Length}", () => ReachesAsync($"http://127.0.0.1:{gateway}/port", ports));
            await UntilAsync($"HttpClient reaches {ports.Length}", () => ReachesAsync($"http://127.0.0.1:{first}/any", ports));
        }
    }

    private static async Task<bool> ReachesAsync(string address, int[] ports)
    {
        using var http = new HttpClient();
        var reached = new HashSet<string>();
        try
        {
            for (var i = 0; i < 4; i++)
                reached.Add(await http.GetStringAsync(address));
            return reached.SetEquals(ports.Select(port => $"{port}"));
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
