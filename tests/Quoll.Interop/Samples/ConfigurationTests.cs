using Quoll.Interop.Clients;
using Quoll.Interop.Recipes;

namespace Quoll.Interop.Samples;

public sealed class ConfigurationTests(RecipeServers servers) : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    [Trait("server", "Apache")]
    public async Task A_change_reaches_every_app_and_invalid_settings_or_unreachable_servers_leave_the_last_good_ones()
    {
        var zookeeper = await servers.ServersAsync();
        await using var wire = new RelaySet();
        var wired = wire.To(zookeeper.Split(',', '/')[0]) + zookeeper[zookeeper.IndexOf('/')..];
        await SetAsync(zookeeper, "Greeting", "hello");
        await SetAsync(zookeeper, "Limit", "3");
        using var north = Start(wired, "app", "north", Copy("north"));
        using var south = Start(zookeeper, "app", "south", Copy("south"));
        await north.ExpectAsync("north has greeting 'hello', limit 3");
        await south.ExpectAsync("south has greeting 'hello', limit 3");

        await SetAsync(zookeeper, "Limit", "4");
        await north.ExpectAsync("north has greeting 'hello', limit 4");
        await south.ExpectAsync("south has greeting 'hello', limit 4");

        await SetAsync(zookeeper, "Limit", "many");
        await north.ExpectAsync(line => line.Contains(" was not updated: ", StringComparison.Ordinal));
        using var late = Start(zookeeper, "app", "late", Copy("south"));
        await late.ExpectAsync("late has greeting 'hello', limit 4");

        // An app is killed, and restarted while it can't reach any server.
        wire.Cut();
        north.Kill();
        using var again = StartMortal(wired, "app", "again", Copy("north"));
        await again.ExpectAsync("again has greeting 'hello', limit 4");
        await SetAsync(zookeeper, "Limit", "5");
        await south.ExpectAsync("south has greeting 'hello', limit 5");
        await late.ExpectAsync("late has greeting 'hello', limit 5");
        wire.Mend();
        await again.ExpectAsync("again has greeting 'hello', limit 5");
        foreach (var app in new[] { south, late, again })
            await app.FinishAsync();
    }

    [Fact]
    [Trait("server", "Apache")]
    public async Task A_killed_consumer_resumes_at_its_offset()
    {
        var zookeeper = await servers.ServersAsync();
        var feed = Path.Combine(_directory.FullName, "feed");
        await File.WriteAllLinesAsync(feed, Enumerable.Range(1, 12).Select(number => $"order {number}"));
        using var before = Start(zookeeper, "consume", "billing", feed);
        await before.ExpectAsync("billing consumes line 5: order 5");
        before.Kill();

        // The consumer may have been killed before it stored the offset of its last line. Other consumers have their own offsets.
        using var other = Start(zookeeper, "consume", "mailing", feed);
        await other.ExpectAsync("mailing begins after line 0");
        using var after = Start(zookeeper, "consume", "billing", feed);
        var begins = await after.ExpectAsync(line => line.StartsWith("billing begins after line ", StringComparison.Ordinal));
        Assert.Matches("[4-9]$", begins);
        for (var next = begins[^1] - '0' + 1; next <= 12; next++)
            Assert.Equal($"billing consumes line {next}: order {next}", await after.NextLineAsync("the next line"));
        await after.FinishAsync();
        await other.FinishAsync();
    }

    [Fact]
    public async Task The_demonstration_runs_with_one_command()
    {
        using var sample = SampleProgram.Start("Configuration");
        var awaited = new HashSet<string> { "north has greeting 'Good morning', limit 3", "mailing consumes line 2: order 2" };
        while (awaited.Count > 0)
            awaited.Remove(await sample.ExpectAsync(awaited.Contains));
        await sample.FinishAsync();
    }

    private static async Task SetAsync(string zookeeper, string key, string value)
    {
        using var program = Start(zookeeper, "set", key, value);
        await program.ExpectAsync($"/config/shop/{key} is {value}");
        await program.FinishAsync();
    }

    private static ClientProgram Start(string zookeeper, string role, params string[] arguments) =>
        SampleProgram.Start("Configuration", zookeeper, role, arguments);

    private static ClientProgram StartMortal(string zookeeper, string role, params string[] arguments) =>
        SampleProgram.StartMortal("Configuration", zookeeper, role, arguments);

    private string Copy(string name) => Path.Combine(_directory.FullName, $"{name}.json");
}
