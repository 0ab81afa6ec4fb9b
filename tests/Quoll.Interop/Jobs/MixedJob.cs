using System.Text.Json.Nodes;
using Quoll.Interop.Clients;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;
using static Quoll.Interop.Jobs.CronScene;

namespace Quoll.Interop.Jobs;

/// <summary>
/// A job for every second in an application's subtree, whose instances and commands are different versions of
/// <c>quoll</c>. An instance is named by its program. Each wait also checks the list of runs against the starts.
/// </summary>
internal sealed class MixedJob(InitEnsemble ensemble) : IDisposable
{
    // A run that finds the file "hang" waits until its instance is gone.
    private const string Work = """
        cd "$0"; echo "$QUOLL_DUE $1" >> starts
        if rm fail 2> /dev/null; then exit 3; fi
        if rm hang 2> /dev/null; then while kill -0 $PPID 2> /dev/null; do sleep 0.1; done; fi
        """;

    private readonly TempDirectory _folder = new();
    private readonly Dictionary<string, ClientProgram> _instances = [];

    /// <summary>True once runs were missing among the latest ten, of which the list itself drops none.</summary>
    public bool HasSeenGapAmongLatest { get; private set; }

    private string[] Command =>
    [
        "cron", Job, "--server", $"{ensemble.Addresses}/app",
        "--client-configuration", $"{ensemble.FolderOf("app")}/client.cfg",
    ];

    private List<(string Due, string Program)> Starts => File.Exists(_folder.File("starts"))
        ? [.. File.ReadLines(_folder.File("starts")).Select(line => line.Split(' ', 2)).Select(of => (of[0], of[1]))]
        : [];

    public void Start(string program)
    {
        _instances.GetValueOrDefault(program)?.Dispose();
        _instances[program] = ClientProgram.Start(
            "sh", ["-c", """exec "$0" "$@" 2>&1""", program, .. Command, "--schedule", "@every_second",
                "--", "sh", "-c", Work, _folder.Path, program]);
    }

    public Task StopAsync(string program) => CronScene.StopAsync(_instances[program]);

    public Task FailOnceAsync() => UntilTakenAsync("fail");

    public async Task KillDuringRunAsync(string program)
    {
        await UntilTakenAsync("hang");
        _instances[program].Kill();
    }

    /// <summary>Waits for three further runs of an instance.</summary>
    public Task UntilRunsByAsync(string program)
    {
        var before = Starts.Count;
        return Deadline.UntilAsync(Patience, $"runs by {program}", () =>
        {
            var starts = Starts;
            if (starts.Count > 0)
                CheckRuns();
            return Task.FromResult(starts.Skip(before).Count(start => start.Program == program) >= 3);
        }, () => string.Join('\n', _instances.Values));
    }

    /// <summary>Shows, pauses and resumes the job with one version, while another version leads.</summary>
    public async Task ControlAsync(string by, string leader)
    {
        var listed = CheckRuns();
        Assert.Contains("@every_second", Run(by));
        Assert.Contains("paused", Run(by, "--pause"));
        await UntilLoggedAsync(_instances[leader], "is paused, and skips its run");
        Run(by, "--resume");
        await UntilRunsByAsync(leader);
        Assert.Subset(FailuresOf(CheckRuns()), FailuresOf(listed));

        static HashSet<string> FailuresOf(List<JsonNode> runs) =>
            [.. runs.Where(run => (string?)run["outcome"] == "failed").Select(DueOf)];
    }

    /// <summary>Checks that no time has started twice, and that the list marks each gap. Returns the list.</summary>
    public List<JsonNode> CheckRuns()
    {
        var lines = Run(ServerCommand.QuollProgram, "--runs", "-o", "json").TrimEnd().Split('\n');
        var runs = lines.Select(line => JsonNode.Parse(line)!).ToList();
        var starts = Starts.ConvertAll(start => start.Due);
        Assert.Distinct(starts);
        foreach (var (index, run) in runs.Index())
        {
            var older = index + 1 < runs.Count ? DueOf(runs[index + 1]) : "";
            if (!starts.Exists(due => IsBefore(older, due) && IsBefore(due, DueOf(run))))
                continue;
            Assert.True((bool)run["afterGap"]!, $"Runs before {DueOf(run)} are missing:\n{string.Join('\n', lines)}");
            HasSeenGapAmongLatest |= index < 9;
        }

        return runs;
    }

    public void Dispose()
    {
        foreach (var instance in _instances.Values)
            instance.Dispose();
        _folder.Dispose();
    }

    private static string DueOf(JsonNode run) => (string)run["due"]!;

    private static bool IsBefore(string one, string other) => string.CompareOrdinal(one, other) < 0;

    private string Run(string program, params string[] flags) =>
        CommandRun.Of(program, [.. Command, .. flags]).Success().Output;

    private async Task UntilTakenAsync(string order)
    {
        await File.WriteAllTextAsync(_folder.File(order), "");
        await Deadline.UntilAsync(
            Patience, $"a run that takes '{order}'", () => Task.FromResult(!File.Exists(_folder.File(order))));
    }
}
