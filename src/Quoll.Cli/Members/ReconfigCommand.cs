using System.CommandLine;
using System.Globalization;
using System.Text;
using Quoll.Client;

namespace Quoll.Cli.Members;

/// <summary><c>reconfig</c>: adds and removes servers of a running ensemble.</summary>
internal static class ReconfigCommand
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static Command Create(ShellContext shell)
    {
        var stat = ShellCommands.StatFlag();
        var version = new Option<string?>("-v")
        {
            Description = "Apply the change only if the current configuration has this version.",
            HelpName = "version",
        };
        var (add, remove) = (AddOption(), RemoveOption());
        var members = List("-members", "The complete new ensemble configuration, instead of changes.", "servers");
        var file = new Option<FileInfo?>("-file", "--file")
        {
            Description = "A file with the complete new ensemble configuration.",
        };
        var wait = ShellCommands.Time("--wait", "How long to wait until new voters are in sync; by default 1m.");
        var force = new Option<bool>("--force") { Description = "Do not wait for new voters, nor check that a quorum remains." };
        var dryRun = new Option<bool>("--dry-run")
        {
            Description = "Only show the voters after each step, and how many of them may fail.",
        };
        var help = "Add or remove servers of an ensemble while it runs, which needs reconfigEnabled=true.\n"
            + "quoll reconfig -remove 3 -add 'server.4=zk4:2888:3888;2181'";
        return shell.Define("reconfig", help, async invocation =>
        {
            if (invocation.Get(members) is not null && invocation.Get(file) is not null)
                throw new UsageException("-file and -members cannot be combined.");
            var lines = invocation.Get(file) is { } given ? await ReadAsync(given, invocation) : null;
            var change = new Reconfiguration
            {
                Joining = Items(invocation.Get(add)),
                Leaving = Numbers(invocation.Get(remove)),
                Members = lines ?? Items(invocation.Get(members)),
                Version = invocation.Get(version) is { } hex ? Hex(hex) : -1,
            };
            var run = new MemberChange(invocation, await invocation.ConnectAsync(), invocation.Get(wait) ?? Timeout);
            await run.WarnOfPlaintextAsync([.. change.Joining, .. change.Members]);

            // Scripts for Apache's shell add a voter before they start it, and leave all checks to the leader.
            var plan = shell.IsZkCli && !invocation.Get(dryRun) ? null : await run.PlanAsync(change);
            WarnOfUnchecked(invocation, plan);
            if (invocation.Get(dryRun))
            {
                var steps = plan?.Lines().ToArray() ?? throw Refusal(change);
                invocation.Show(() => string.Join('\n', steps), () => JsonAnswer.Array(steps));
                if (invocation.Console.IsTerminal && plan.Obstacle is { } obstacle)
                    invocation.Console.Note($"If this change were made now, {obstacle}.");
                return;
            }

            // Scripts read the output of this command, which is that of zkCli.
            if (plan is not null && invocation.Console.IsTerminal)
                invocation.Console.Note(string.Join('\n', plan.Lines()));
            var znode = await run.MakeAsync(change, plan, invocation.Get(force));
            var text = $"Committed new configuration:\n{Encoding.UTF8.GetString(znode.Data)}";
            EnsembleCommands.Show(invocation, text, invocation.Get(stat) ? znode : null);
            if (plan?.Removed is { Count: > 0 } removed && invocation.Console.IsTerminal)
                invocation.Console.Note($"You can stop {MemberPlan.Of(removed)} now.");
        }, stat, version, add, remove, members, file, wait, force, dryRun);
    }

    private static void WarnOfUnchecked(Invocation invocation, MemberPlan? plan)
    {
        foreach (var voter in plan?.Unchecked ?? [])
        {
            invocation.Console.Note(
                $"Warning: server {voter.Id} at {voter.Addresses[0].Host} was not checked. If it does not run there, "
                + "the ensemble has one voter fewer than planned. Check the host's name, and add the server's client "
                + "address to --server.");
        }
    }

    private static async Task<string[]> ReadAsync(FileInfo file, Invocation invocation) => MemberListFile.Parse(
        $"{file}", await File.ReadAllBytesAsync(file.FullName, invocation.Stop),
        warning => invocation.Console.Note($"Warning: {warning}"));

    private static ShellException Refusal(Reconfiguration change) => new(
        "The servers would refuse this change. " + (MemberChange.WhyNoList(change)
            ?? $"Check that each entry has the form {EntryAdvice.Form}. Check the ids, and any version given with -v. "
            + "With groups, or without client ports, give the whole list with -members or -file."));

    public static Option<string?> AddOption() =>
        List("-add", "Servers to add, in the form that quoll config shows, separated by commas.", "servers");

    public static Option<string?> RemoveOption() =>
        List("-remove", "Ids of the servers to remove, separated by commas.", "ids");

    public static string[] Items(string? list) =>
        list?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    public static long[] Numbers(string? list) => [.. Items(list).Select(Number)];

    private static Option<string?> List(string name, string description, string help) =>
        ShellCommands.Value<string?>(name, description, help, $"-{name}");

    private static long Number(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        ? number
        : throw new UsageException($"-remove {text}: expected the id of a server.");

    // In hexadecimal digits, as config shows it.
    private static long Hex(string text) => long.TryParse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var number)
        ? number
        : throw new UsageException($"-v {text}: expected the version of a configuration, in hexadecimal digits.");
}
