using System.Text;

namespace Quoll.Samples.Configuration;

/// <summary>Changes a setting. All apps that use it receive the new value.</summary>
internal static class Settings
{
    public static async Task SetAsync(SampleRun run)
    {
        var (path, value) = ($"/config/shop/{run.Arguments[0]}", Encoding.UTF8.GetBytes(run.Arguments[1]));
        await using var client = await run.ConnectAsync();
        await client.PutAsync(path, value, cancellationToken: run.Stop);
        Console.WriteLine($"{path} is {run.Arguments[1]}");
    }
}
