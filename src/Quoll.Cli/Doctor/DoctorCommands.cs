using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Cli.Backups;
using Quoll.Cli.Shell;
using Quoll.Core.Quorum;
using Quoll.Server.Config;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;

namespace Quoll.Cli.Doctor;

/// <summary>Commands that say whether a server works: for people, and for probes.</summary>
internal static class DoctorCommands
{
    public static IEnumerable<Command> All(ShellContext shell) => [Doctor(shell), Health(shell)];

    private static Command Doctor(ShellContext shell)
    {
        var file = ShellCommands.Last<string?>("file", "The server's configuration file. Without one, only running servers are checked.");
        var set = ServeCommand.SetOption();
        var help = "Say what is wrong with a server or an ensemble, and what to do; the exit code is 1 for a fault.\n"
            + "quoll doctor /etc/quoll/zoo.cfg\nquoll doctor --server zk1:2181";
        return shell.Define("doctor", help, async invocation =>
        {
            if (!ServeCommand.TrySplit(invocation.Get(set) ?? [], out var overrides))
                throw new UsageException("Nothing was checked.");
            if (overrides.Count > 0 && invocation.Get(file) is null)
                throw new UsageException("--set needs a configuration file.");
            var findings = new List<Finding>();
            var servers = StatusCommands.Servers(invocation).ToArray();
            EnsembleConfig? members = null;
            if (invocation.Get(file) is { } path)
            {
                var report = ServerConfigReader.ReadForTool(path, Environment.GetEnvironmentVariable, overrides);
                findings.AddRange(MachineChecks.CheckConfiguration(report));
                if (report.Config is { } config)
                {
                    members = config.Quorum.Ensemble;
                    findings.AddRange(MachineChecks.CheckDirectories(config.Storage));
                    findings.Add(MachineChecks.CheckBackups(config.Storage));
                    findings.AddRange(await MachineChecks.CheckWaysAsync(config.Quorum, invocation.Stop));
                }

                if (!invocation.Shell.Settings.IsServerGiven(invocation.Parsed))
                    servers = report.Config is { } known ? [Sources.AddressOf(known)] : [];
            }

            if (servers.Length > 0)
                findings.AddRange(await ServerChecks.CheckAsync(invocation, servers, members));
            foreach (var finding in findings.OrderByDescending(finding => finding.Weight))
                invocation.Show(finding.ToString, () => ToJson(finding));
            if (findings.Exists(finding => finding.Weight == Weight.Fault))
                invocation.ExitCode = ExitCode.Refused;
        }, file, set);
    }

    private static Command Health(ShellContext shell)
    {
        var ready = new Option<bool>("--ready") { Description = "Only if the server serves clients, which needs a quorum." };
        var help = "Exit with 0 if a server works, and with 1 if not: for probes.\nquoll health --ready";
        return shell.Define("health", help, async invocation =>
        {
            var server = await AskedServer.AskAsync(StatusCommands.Servers(invocation).First(), invocation.Tls, invocation.Stop);
            var isRight = invocation.Get(ready) ? server.Serves : server is { Answers: true, IsMute: false };
            invocation.Show(
                () => server.Answers ? server.Conflict ?? server.Mode : $"{server.Server} does not answer: {server.Why}",
                () => StatusCommands.ToJson(server));
            if (!isRight)
                invocation.ExitCode = ExitCode.Refused;
        }, ready);
    }

    private static JsonObject ToJson(Finding finding) => new()
    {
        ["weight"] = finding.Weight.ToString().ToLowerInvariant(),
        ["what"] = finding.What,
        ["advice"] = finding.Advice,
    };
}
