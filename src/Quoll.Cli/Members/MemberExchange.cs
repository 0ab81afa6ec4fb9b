using System.Globalization;
using Quoll.Client;
using Quoll.Core.Quorum;

namespace Quoll.Cli.Members;

/// <summary>Replaces servers of a running ensemble by new ones, one at a time, by <c>reconfig</c>.</summary>
/// <param name="invocation">The running command.</param>
/// <param name="client">A client of the ensemble.</param>
/// <param name="guide">Checks the ensemble.</param>
internal sealed class MemberExchange(Invocation invocation, ZooKeeperClient client, RestartGuide guide)
{
    private readonly MemberChange _changes = new(invocation, client, guide.Timeout);

    /// <param name="pairs">The number of each old server, and the line of the new one.</param>
    public async Task RunAsync(IReadOnlyCollection<(long Old, string New)> pairs)
    {
        var list = await _changes.ReadAsync();
        var left = pairs.Where(pair => !IsDone(list, pair)).ToList();
        Check(list, pairs, left);
        while (left.Count > 0)
        {
            var (old, line) = await NextAsync(list, left);
            left.Remove((old, line));
            var keepsNumber = NumberOf(line) == old;
            if (keepsNumber)
                await AwaitSuccessorAsync(list, old, line);
            await guide.RequireWholeAsync(list, mayHaveStopped: old);
            guide.Say($"replacing server {old} by {line}");
            var change = new Reconfiguration { Leaving = [old], Joining = [line], Version = list.Version };
            var plan = await _changes.PlanAsync(change);
            list = MemberChange.Parse(await _changes.MakeAsync(change, plan, isForced: false)) ?? await _changes.ReadAsync();
            if ((await guide.States.AskAsync(list)).Values is { Count: > 0 } servers)
                client.SetServers(string.Join(',', servers.Select(server => server.Name)) + client.Root);
            await guide.RequireWholeAsync(list);
            guide.Say(keepsNumber
                ? $"Server {old} has moved, and all servers are in sync."
                : $"Server {old} has no vote any more, and all others are in sync. You can stop server {old}.");
        }

        guide.Say($"Done. Voting members: {MemberPlan.Of(list.Voters)}.");
    }

    /// <summary>The number in a line <c>server.N=...</c>.</summary>
    /// <exception cref="UsageException">There is none.</exception>
    public static long NumberOf(string line) =>
        line.Split('=')[0].Split('.') is ["server", var digits]
        && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new UsageException($"-add {line}: expected {EntryAdvice.Form}.");

    /// <summary>The server that a line <c>server.N=...</c> describes.</summary>
    /// <exception cref="UsageException">The line is invalid.</exception>
    public static Member MemberOf(string line) =>
        Member.Parse(NumberOf(line), line[(line.IndexOf('=', StringComparison.Ordinal) + 1)..], out var error)
        ?? throw new UsageException($"-add {line}: {error}");

    private static bool IsDone(EnsembleConfig list, (long Old, string New) pair) => NumberOf(pair.New) == pair.Old
        ? list.Members.GetValueOrDefault(pair.Old)?.ToString() == MemberOf(pair.New).ToString()
        : !list.Members.ContainsKey(pair.Old) && list.Members.ContainsKey(NumberOf(pair.New));

    // One step must not undo another: a command that is run again finds the steps that are left in the list.
    private static void Check(
        EnsembleConfig list, IEnumerable<(long Old, string New)> pairs, IEnumerable<(long Old, string New)> left)
    {
        var numbers = pairs.SelectMany(pair => new[] { pair.Old, NumberOf(pair.New) }.Distinct());
        foreach (var (number, _) in numbers.CountBy(number => number).Where(count => count.Value > 1))
            throw new UsageException($"Server {number} is named in two replacements. Use each id only once.");
        foreach (var (old, _) in left.Where(pair => !list.Members.ContainsKey(pair.Old)))
            throw new UsageException($"-remove {old}: the ensemble has no such server. quoll config lists the ids.");
    }

    // A server that still ran would take the new line for its own.
    private Task AwaitSuccessorAsync(EnsembleConfig list, long number, string line) => guide.AwaitSuccessorAsync(
        list, list.WithEntry(MemberOf(line)), number,
        old => $"Stop server {number} at {old} if it still runs, and then start the new one: "
            + "two servers must never have the same id.",
        (address, server) => server is { Answers: true } ? null : $"{address} does not answer yet");

    // The leader is the last, so that leadership moves only once.
    private async Task<(long Old, string New)> NextAsync(EnsembleConfig list, IEnumerable<(long Old, string New)> left)
    {
        var answers = await guide.States.AskAsync(list);
        return left.MinBy(pair => answers.GetValueOrDefault(pair.Old)?.Leads == true);
    }
}
