using Quoll.Interop.Clients;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Admin;

/// <summary>The console with the tools of its own directory: its build, and a browser that stays open.</summary>
[Trait("server", "Quoll")]
public sealed class ConsoleBuildTests(ConsoleCopy copy)
{
    [Fact]
    public async Task The_sources_pass_the_type_checker_the_linter_and_the_formatter() => await copy.NpmAsync("run", "lint");

    [Fact]
    public async Task The_built_files_are_those_of_the_sources_whose_own_tests_pass()
    {
        await copy.NpmAsync("run", "build");
        await copy.NpmAsync("test");
        foreach (var file in Directory.GetFiles(Path.Combine(ConsoleCopy.Source, "dist")))
        {
            var built = Path.Combine(copy.Path, "dist", Path.GetFileName(file));
            Assert.True(
                File.ReadAllBytes(file).AsSpan().SequenceEqual(File.ReadAllBytes(built)),
                $"{file} is older than its sources. In src/Quoll.Console, run npm ci and npm run build.");
        }
    }

    [Fact]
    public async Task An_open_page_says_what_happens_when_the_leader_is_killed()
    {
        Prerequisites.Require("chromium");
        await copy.InstallAsync();
        int[] ports = [LoopbackPorts.Free(), LoopbackPorts.Free(), LoopbackPorts.Free()];
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3) with
        {
            NamesClientPorts = true,
            OwnSettings = number => ["admin.enableServer=true", $"admin.serverPort={ports[number - 1]}"],
        });
        await ensemble.ExplainAsync(async () =>
        {
            var leader = await ensemble.LeaderAsync();
            var asked = Enumerable.Range(1, 3).First(number => number != ensemble.NumberOf(leader));
            using var page = ClientProgram.Start("node", Path.Combine(copy.Path, "test/live.mjs"), $"http://127.0.0.1:{ports[asked - 1]}/");
            await page.ExpectAsync("Serving with a quorum, and can lose one more server");
            leader.Kill();
            await page.ExpectAsync("Serving. If one more voter fails, the quorum is lost");
            leader.Begin();
            await page.ExpectAsync("Serving with a quorum, and can lose one more server");

            using var api = new ApiPort(ports[asked - 1]);
            await Deadline.UntilAsync(TimeSpan.FromSeconds(20), "a history of all servers", async () =>
                (await api.GetAsync("history")).GetProperty("samples").EnumerateArray()
                    .Any(sample => sample.GetProperty("servers").GetArrayLength() == 3));
        });
    }
}
