using System.CommandLine;
using System.Diagnostics;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Search;

/// <summary>The command that searches for a load that real servers with little memory do not survive.</summary>
internal static class MemorySearch
{
    public const string Verb = "memory-search";

    /// <summary>A server with fewer megabytes may close clients that read.</summary>
    private const int MemoryForReaders = 512;

    private static readonly Option<FileInfo> Program =
        new Option<FileInfo>("--program") { Description = "the program quoll", Required = true }.AcceptExistingOnly();

    private static readonly Option<int> Memory = Positive("--memory", 512, "the megabytes of each server");
    private static readonly Option<int> Seed = Positive("--seed", 1, "the seed of the first round");
    private static readonly Option<int> Seconds = Positive("--seconds", 1, "start no round after this time");
    private static readonly Option<bool> All = new("--all") { Description = "continue after a failed round" };

    private static readonly Option<LoadKind[]> Only = new("--only")
    {
        Description = "the loads of all rounds",
        AllowMultipleArgumentsPerToken = true,
    };

    private static readonly Option<string> Logs = new("--logs")
    {
        Description = "the folder for the logs of failed rounds",
        DefaultValueFactory = _ => "artifacts/memory-search",
    };

    /// <summary>Returns 0 if all rounds have passed.</summary>
    public static Task<int> RunAsync(string[] arguments)
    {
        var command = new Command(Verb, "Combines loads that need memory, on three real servers.")
        {
            Program, Memory, Seed, Seconds, All, Only, Logs,
        };
        command.SetAction(SearchAsync);

        // After Ctrl+C, the round needs time to remove its servers and cgroups.
        var configuration = new InvocationConfiguration { ProcessTerminationTimeout = TimeSpan.FromMinutes(2) };
        return new RootCommand { command }.Parse(arguments).InvokeAsync(configuration);
    }

    private static async Task<int> SearchAsync(ParseResult parsed, CancellationToken stop)
    {
        var (megabytes, first) = (parsed.GetValue(Memory), parsed.GetValue(Seed));
        var checksReaders = megabytes >= MemoryForReaders;
        var scale = new LoadScale((long)megabytes << 20, Clients: 1_000, MaxValue: 1_000_000);
        await using var site = new SearchSite(parsed.GetRequiredValue(Program).FullName, scale.Memory);
        Console.WriteLine($"Each server has {megabytes} MB, {site.HowLimited}.");
        var (clock, rounds, failed) = (Stopwatch.StartNew(), 0, 0);
        while (clock.Elapsed.TotalSeconds < parsed.GetValue(Seconds) && (failed == 0 || parsed.GetValue(All)))
        {
            var seed = first + rounds++;
            LoadKind[] drawn =
            [
                .. LoadPlan.Draw(seed),
                .. checksReaders ? LoadPlan.DrawReaders(seed) : [],
                .. LoadPlan.DrawStopped(seed),
            ];
            var plan = new LoadPlan(seed, scale, parsed.GetValue(Only) is [_, ..] only ? only : drawn);
            await using var ensemble = await site.StartAsync(plan);
            var round = new SearchRound(site, ensemble, plan, checksReaders);
            var faults = await round.RunAsync(stop);
            Console.WriteLine($"seed {seed}: {(faults.Count == 0 ? "ok" : "FAILED")}; {plan}; {round.Figures}");
            if (faults.Count == 0)
                continue;
            failed++;
            var folder = Path.Combine(parsed.GetRequiredValue(Logs), $"{megabytes}mb-seed-{seed}");
            KeepLogs(ensemble.Servers, folder);
            Console.WriteLine($"  {string.Join("\n  ", faults)}\n  the logs are in {folder}");
        }

        Console.WriteLine($"{rounds} rounds from seed {first}, {failed} failed; {megabytes} MB {site.HowLimited}");
        return failed == 0 ? 0 : 1;
    }

    private static void KeepLogs(IReadOnlyList<ServerProcess> servers, string folder)
    {
        Directory.CreateDirectory(folder);
        foreach (var (index, server) in servers.Index())
            File.WriteAllText(Path.Combine(folder, $"server-{index + 1}.log"), server.WholeOutput + "\n");
    }

    private static Option<int> Positive(string name, int usual, string description)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => usual };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, out var value) && value <= 0)
                result.AddError($"{name} must be positive");
        });
        return option;
    }
}
