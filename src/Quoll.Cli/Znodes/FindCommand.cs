using System.CommandLine;
using System.Text.RegularExpressions;

namespace Quoll.Cli;

/// <summary><c>find</c>: lists or deletes the znodes of a subtree that match all conditions.</summary>
internal sealed class FindCommand(ShellContext shell)
{
    private readonly Argument<string> _path = ShellCommands.PathOrRoot(shell);

    private readonly Option<string?> _name = new("--name")
    {
        Description = "Name pattern: * matches any text, and ? matches one character.",
    };

    private readonly Option<long> _larger =
        SizeOption.Create("--larger", "Only znodes with more data than this, such as 100 or 1k.");

    private readonly Option<TimeSpan?> _older = ShellCommands.Time(
        "--older", "Only znodes that were not modified for this long, such as 30s, 5m, 2h or 7d.", isSeconds: false);

    private readonly Option<TimeSpan?> _newer =
        ShellCommands.Time("--newer", "Only znodes that were modified within this time.", isSeconds: false);

    private readonly Option<string?> _owner = ShellCommands.Value<string?>(
        "--owner", "Only ephemeral znodes owned by the given session id; 'any' matches every session.", "session");

    private readonly Option<bool> _delete = new("--delete")
    {
        Description = "Delete the matches below the path, except ephemeral znodes and the parents of znodes that stay.",
    };

    public Command Create()
    {
        var help = "List or delete the znodes of a subtree that match all conditions.\n"
            + "quoll find /app --name '*lock*' --older 1d\nquoll find /tasks --older 7d --delete";
        var list = StreamedOutput.Of(ListAsync);
        return shell.Define(
            "find", help, invocation => invocation.Get(_delete) ? DeleteAsync(invocation) : list(invocation),
            _path, _name, _larger, _older, _newer, _owner, _delete);
    }

    private async Task ListAsync(Invocation invocation)
    {
        var matches = ConditionOf(invocation);
        await foreach (var visited in ReadableWalk.OfAsync(invocation, invocation.Get(_path)))
        {
            if (matches(visited))
                invocation.Show(() => visited.Path, () => TreeCommands.ToJson(visited));
        }
    }

    private async Task DeleteAsync(Invocation invocation)
    {
        // If a script's variable is empty, the default would be the whole tree.
        if (invocation.Parsed.GetResult(_path) is not { Tokens.Count: > 0 })
            throw new UsageException("--delete needs a path, as in: find /tasks --older 7d --delete");
        if (IsGiven(_owner))
            throw new UsageException("--delete spares ephemeral znodes, so it cannot be combined with --owner.");
        if (!new Option[] { _name, _larger, _older, _newer }.Any(IsGiven))
            throw new UsageException("--delete needs a condition: --name, --larger, --older or --newer.");
        if (invocation.Get(_larger) < 0)
            throw new UsageException("--larger cannot be negative with --delete: every znode would match.");
        var oldBefore = MillisecondsBefore(invocation.Get(_older));
        var plan = await DeletionPlan.MakeAsync(invocation, invocation.Get(_path), ConditionOf(invocation), oldBefore);
        plan.Confirm(invocation);
        await new CheckedDeletion(invocation, await invocation.ConnectAsync()).RunAsync(plan);

        bool IsGiven(Option option) => invocation.Parsed.GetResult(option) is not null;
    }

    private Func<Visited, bool> ConditionOf(Invocation invocation)
    {
        var pattern = invocation.Get(_name) is { } glob ? ToPattern(invocation, glob) : null;
        long? session = invocation.Get(_owner) switch
        {
            null => null,
            "any" => 0,
            var text => SessionId.Parse(_owner.Name, text, invocation.Console.Note),
        };
        long? bytes = invocation.Parsed.GetResult(_larger) is null ? null : invocation.Get(_larger);
        var (max, least) = (MillisecondsBefore(invocation.Get(_older)), MillisecondsBefore(invocation.Get(_newer)));
        var needsStat = (bytes ?? max ?? least ?? session) is not null;
        return visited =>
        {
            if (visited.IsListRefused && needsStat)
                return false;
            var stat = visited.Stat;
            var nameFits = pattern?.IsMatch(visited.Name) ?? true;
            var sizeFits = bytes is null || stat.DataLength > bytes;
            var ageFits = (max is null || stat.Mtime < max) && (least is null || stat.Mtime >= least);
            var ownerFits = session is null || (session == 0 ? visited.IsEphemeral : stat.EphemeralOwner == session);
            return nameFits && sizeFits && ageFits && ownerFits;
        };
    }

    private static Regex ToPattern(Invocation invocation, string glob)
    {
        if (glob.Contains('[', StringComparison.Ordinal))
            invocation.Console.Note("Warning: in --name, a bracket stands for itself. Only * and ? are wildcards.");
        var pattern = Regex.Escape(glob)
            .Replace(@"\*", ".*", StringComparison.Ordinal).Replace(@"\?", ".", StringComparison.Ordinal);
        return new Regex($"^{pattern}$", RegexOptions.CultureInvariant | RegexOptions.NonBacktracking);
    }

    private static long? MillisecondsBefore(TimeSpan? time) =>
        time is { } span ? (DateTimeOffset.UtcNow - span).ToUnixTimeMilliseconds() : null;
}
