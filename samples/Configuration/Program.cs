using System.Globalization;
using Quoll.Samples;
using Quoll.Samples.Configuration;

// Two kinds of data in znodes: settings that many processes receive as soon as they change, and the offsets of consumers, which resume
// there after they were killed.
return await new Sample("Settings that are pushed to many processes, and consumers' offsets.", DemonstrateAsync)
    .WithRole("app", "Run an ASP.NET app whose settings are znodes.", ShopApp.RunAsync, "name", "file-for-the-last-good-copy")
    .WithRole("set", "Change a setting.", Settings.SetAsync, "key", "value")
    .WithRole("consume", "Consume the lines of a file, starting at this consumer's offset.", Consumer.RunAsync, "name", "file")
    .RunAsync(args);

static async Task DemonstrateAsync(SampleRun run)
{
    var directory = Directory.CreateTempSubdirectory("quoll-configuration-");
    try
    {
        await Settings.SetAsync(run with { Arguments = ["Greeting", "Good morning"] });
        await Settings.SetAsync(run with { Arguments = ["Limit", "3"] });
        foreach (var name in new[] { "north", "south", "west" })
            run.Start(line => Tell(name, line), "app", name, Path.Combine(directory.FullName, $"{name}.json"));
        var feed = Path.Combine(directory.FullName, "feed");
        foreach (var name in new[] { "billing", "mailing" })
            Console.WriteLine($"{name} is process {run.Start("consume", name, feed).Pid}, and consumes {feed}");

        for (var order = 1; ; order++)
        {
            await File.AppendAllTextAsync(feed, string.Create(CultureInfo.InvariantCulture, $"order {order}\n"), run.Stop);
            await Task.Delay(TimeSpan.FromSeconds(1), run.Stop);
        }
    }
    finally
    {
        // The apps write to the directory until they have ended.
        await run.Fleet.DisposeAsync();
        directory.Delete(recursive: true);
    }
}

// Log lines do not begin with the app's name.
static void Tell(string name, string line) =>
    Console.WriteLine(line.StartsWith($"{name} ", StringComparison.Ordinal) ? line : $"{name}: {line}");
