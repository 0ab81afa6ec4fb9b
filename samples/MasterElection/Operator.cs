using System.Text;

namespace Quoll.Samples.MasterElection;

/// <summary>Names the master by hand. The choice remains in force until it is removed, even if the named process is dead.</summary>
internal static class Operator
{
    public static async Task AppointAsync(SampleRun run)
    {
        var (path, name) = ($"/{run.Arguments[0]}/override", Encoding.UTF8.GetBytes(run.Arguments[1]));
        await using var client = await run.ConnectAsync();
        await client.PutAsync(path, name, cancellationToken: run.Stop);
        Console.WriteLine($"the operator has named {run.Arguments[1]}");
    }

    public static async Task DismissAsync(SampleRun run)
    {
        await using var client = await run.ConnectAsync();
        await client.TryDeleteAsync($"/{run.Arguments[0]}/override", cancellationToken: run.Stop);
        Console.WriteLine("the election decides again");
    }
}
