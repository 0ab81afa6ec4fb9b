using Quoll.Cli.Members;
using Quoll.Cli.Shell;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Server.Status;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;

namespace Quoll.Cli.Doctor;

/// <summary>Checks running servers, Quoll's and Apache's, by what they say about themselves.</summary>
internal static class ServerChecks
{
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(2);

    public static async Task<IReadOnlyList<Finding>> CheckAsync(Invocation invocation, IReadOnlyList<string> servers)
    {
        var findings = new List<Finding>();
        var answers = await Task.WhenAll(servers.Select(server => AskedServer.AskAsync(server, invocation.Tls, invocation.Stop)));
        foreach (var silent in answers.Where(server => !server.Answers))
            findings.Add(Finding.Fault(
                $"{silent.Server} does not answer: {silent.Why}.",
                "If it does not run, read its log, and start it."));
        foreach (var server in answers.Where(server => server.Conflict is not null))
            findings.Add(Finding.Fault($"{server.Server}: {server.Conflict}", ConflictText.Advice));
        if (findings.Count == 0 && answers.Length > 1 && EnsembleCheck.Problem(answers, 0) is { } problem)
            findings.Add(Finding.Fault($"The ensemble is not whole: {problem}.", "Read the logs of the servers."));
        else if (answers is [{ Answers: true, Serves: false } alone])
            findings.Add(Finding.Fault($"{alone.Server} does not serve clients.", "More than half of the voters must run."));
        if (answers.Where(server => server.Serves).Select(server => (server.IsQuoll, server.Version)).Distinct().Count() > 1)
            findings.Add(Finding.Warn("The servers have different versions.", "This is right while you exchange them."));
        foreach (var server in answers.Where(server => server.Serves))
            findings.AddRange(await ReadNumbersAsync(invocation, server.Server));
        if (answers.Any(server => server.Serves) && await CheckClockAsync(invocation, servers) is { } clock)
            findings.Add(clock);
        if (await EnsembleHeadline.ReadAsync(invocation, answers) is { Weight: not "fault" } headline)
        {
            findings.Add(headline.Weight == "ok"
                ? Finding.Ok(headline.Text)
                : Finding.Warn(headline.Text, "Start the missing voters, or add more."));
        }


        if (!findings.Exists(finding => finding.Weight != Weight.Good))
            findings.Add(Finding.Ok($"{string.Join(", ", servers)}: all is well"));
        return findings;
    }

    private static async Task<IEnumerable<Finding>> ReadNumbersAsync(Invocation invocation, string server)
    {
        var (answer, _) = await FourLetterWord.AskAsync(server, "mntr", invocation.Tls, invocation.Stop);
        return MonitorNumbers.Parse(answer) is not { } numbers
            ? [Finding.Warn($"{server} does not report its metrics.", "Add mntr to its 4lw.commands.whitelist.")]
            : NumberRules.Judge(server, numbers);
    }

    // No server tells its time, but a new znode has that of the leader. It is ephemeral, and so ends with this command.
    private static async Task<Finding?> CheckClockAsync(Invocation invocation, IReadOnlyList<string> servers)
    {
        try
        {
            var options = invocation.Shell.Settings.Client(invocation.Parsed) with { ConnectionString = string.Join(',', servers) };
            await using var client = await ZooKeeperClient.ConnectAsync(options, invocation.Stop);
            var before = DateTimeOffset.UtcNow;
            var created = await client.CreateAsync("/quoll-doctor-", default, CreateMode.EphemeralSequential, invocation.Stop);
            var after = DateTimeOffset.UtcNow;
            var leaders = DateTimeOffset.FromUnixTimeMilliseconds(created.Stat.Ctime);
            var off = leaders < before ? before - leaders : leaders > after ? leaders - after : TimeSpan.Zero;
            return off < ClockTolerance ? null : Finding.Warn(
                $"The clocks of the leader and of this machine differ by {off.TotalSeconds:0} s.",
                "Let all machines take the time from the network (NTP): the times of znodes and backups come from the leader.");
        }
        catch (ZooKeeperException e) when (e.Error == Protocol.ErrorCode.SystemError)
        {
            return new Finding(
                Weight.Fault, "The servers refuse to create a znode.", "Their logs say if disk or memory is full.");
        }
        catch (ZooKeeperException)
        {
            return Finding.Warn("The leader's clock was not checked: this user may not create a znode in /.", "Use --auth.");
        }
    }
}
