using Quoll.Interop.Clients;
using Quoll.Interop.Recipes;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Samples;

public sealed class RunOnceTests(RecipeServers servers)
{
    private const string Ages = "600";

    [Fact]
    [Trait("server", "Apache")]
    public async Task No_time_starts_twice_even_if_hosts_die_or_freeze_during_a_run()
    {
        var zookeeper = await servers.ServersAsync();
        using var dying = SampleProgram.StartMortal("RunOnce", zookeeper, "host", "dying", "@every_second", Ages);
        var first = await BegunAsync(dying);
        using var freezing = SampleProgram.StartMortal("RunOnce", zookeeper, "host", "freezing", "@every_second", Ages);
        dying.Kill();
        var second = await BegunAsync(freezing);
        using var able = SampleProgram.Start("RunOnce", zookeeper, "host", "able", "@every_second", "0");
        freezing.Suspend();
        string[] times = [first, second, await BegunAsync(able), await BegunAsync(able)];
        freezing.Resume();

        await freezing.ExpectAsync(line => line.Contains(" was interrupted ", StringComparison.Ordinal));
        Assert.Single(await freezing.FinishAsync(), Begins);
        await able.FinishAsync();
        Assert.Equal(times.Distinct().Order(StringComparer.Ordinal), times);
        var report = Assert.Single(await new QuollShell(zookeeper).DoAsync("get", "/report"));
        Assert.EndsWith(", by able", report, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_demonstration_runs_with_one_command()
    {
        using var sample = SampleProgram.Start("RunOnce");
        Assert.NotEqual(await BegunAsync(sample), await BegunAsync(sample));
        await sample.FinishAsync();
    }

    private static bool Begins(string line) => line.Contains(" begins ", StringComparison.Ordinal);

    private static async Task<string> BegunAsync(ClientProgram host) => (await host.ExpectAsync(Begins)).Split(' ')[2];
}
