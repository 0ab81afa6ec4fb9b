using System.Globalization;
using System.Text.RegularExpressions;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Samples;
using Quoll.Interop.Servers;
using Quoll.Recipes;

namespace Quoll.Interop.Jobs;

/// <summary>A run, as its own work has reported it.</summary>
internal sealed record JobStart(string Copy, DateTime Due, long Token);

/// <summary>
/// Processes that share a job. The copy <see cref="DotNet"/> is the sample RunOnce, and all others are
/// <c>quoll cron</c>. Each appends its output to a file, which outlasts a kill.
/// </summary>
/// <param name="servers">The connection string.</param>
/// <param name="schedule">The job's schedule.</param>
/// <param name="session">The session timeout of the copies.</param>
/// <param name="folder">An empty folder for the output.</param>
internal sealed partial class SharedJob(string servers, string schedule, TimeSpan session, string folder) : IDisposable
{
    public const string DotNet = "dotnet";

    /// <summary>A run takes this many seconds, so that faults also hit copies during a run.</summary>
    private const string Work = "0.3";

    private readonly Dictionary<string, ClientProgram> _copies = [];

    /// <summary>The starts of all copies, in the order of their scheduled times.</summary>
    public IReadOnlyList<JobStart> Starts =>
    [
        .. from file in Directory.GetFiles(folder)
           from line in Begins().Matches(File.ReadAllText(file))
           let due = DateTimeOffset.Parse(line.Groups["due"].Value, CultureInfo.InvariantCulture).UtcDateTime
           orderby due
           select new JobStart(
               Path.GetFileName(file), due, long.Parse(line.Groups["token"].Value, CultureInfo.InvariantCulture)),
    ];

    public ClientProgram this[string name] => _copies[name];

    /// <summary>Starts a copy, in place of an ended one with this name.</summary>
    public void Start(string name)
    {
        var timeout = $"{session.TotalSeconds}";
        string[] host =
        [
            SampleProgram.Built("RunOnce"), "host", name, schedule, Work, "--attended", "--connect", servers,
            "--session-timeout", timeout,
        ];
        string[] cron =
        [
            ServerCommand.QuollProgram, "cron", CronScene.Job, "--schedule", schedule, "--server", servers,
            "--timeout", timeout, "--", "sh", "-c",
            $"echo {name} begins $QUOLL_DUE with the token $QUOLL_FENCING_TOKEN; sleep {Work}",
        ];
        var command = name == DotNet ? host : cron;
        _copies.GetValueOrDefault(name)?.Dispose();
        _copies[name] = ClientProgram.Start("sh", ["-c", """exec "$@" >> "$0" 2>&1""", $"{folder}/{name}", .. command]);
    }

    /// <summary>Waits until so many of the current processes are candidates. The leader's name comes first.</summary>
    public async Task<string[]> UntilCandidatesAsync(int count)
    {
        await using var client = await ZooKeeperClient.ConnectAsync(servers);
        var election = new LeaderElection(client, $"{CronScene.Job}/leader");
        var names = _copies.ToDictionary(copy => $"{Environment.MachineName}:{copy.Value.Pid}", copy => copy.Key);
        await client.SyncAsync();
        return await Deadline.PollAsync(CronScene.Patience, $"{count} candidates", async () =>
        {
            string[] all = [.. (await election.GetCandidatesAsync()).Select(candidate => candidate.Identity)];
            var isComplete = all.Length == count && all.Distinct().Count(names.ContainsKey) == count;
            return isComplete ? Array.ConvertAll(all, identity => names[identity]) : null;
        }, ToString);
    }

    /// <summary>Waits until a copy has started a time that lies after this call.</summary>
    public Task UntilStartedByAsync(string name)
    {
        var now = DateTime.UtcNow;
        return Deadline.UntilAsync(
            CronScene.Patience, $"a run of {name}",
            () => Task.FromResult(Starts.Any(start => start.Copy == name && start.Due > now)), ToString);
    }

    /// <summary>Checks that no time has started twice, or under an older lock than an earlier time.</summary>
    public void AssertEachTimeOnce()
    {
        var starts = Starts;
        Assert.DoesNotContain(
            starts.Zip(starts.Skip(1)),
            pair => pair.First.Due == pair.Second.Due || pair.First.Token > pair.Second.Token);
    }

    public override string ToString() => string.Join('\n', Directory.GetFiles(folder).SelectMany(
        file => File.ReadLines(file).TakeLast(20).Prepend($"== {file}")));

    public void Dispose()
    {
        foreach (var copy in _copies.Values)
            copy.Dispose();
    }

    [GeneratedRegex(@" begins (?<due>\S+) with the token (?<token>\d+)\n")]
    private static partial Regex Begins();
}
