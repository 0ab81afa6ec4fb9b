using System.Globalization;
using Quoll.Cli.Shell;
using Quoll.Client;
using Quoll.Core.Quorum;

namespace Quoll.Cli.Members;

/// <summary>Replaces servers of a running ensemble by new ones with other numbers, one at a time, by <c>reconfig</c>.</summary>
/// <param name="invocation">The running command.</param>
/// <param name="client">A client of the ensemble.</param>
/// <param name="guide">Checks the ensemble.</param>
internal sealed class MemberExchange(Invocation invocation, ZooKeeperClient client, RestartGuide guide)
{
    private readonly MemberChange _changes = new(invocation, client, guide.Patience);

    /// <param name="pairs">The number of each old server, and the line of the new one.</param>
    public async Task RunAsync(IReadOnlyCollection<(long Old, string New)> pairs)
    {
        var list = await _changes.ReadAsync();
        foreach (var (old, line) in pairs.Where(pair => !IsDone(list, pair) && !list.Members.ContainsKey(pair.Old)))
            throw new UsageException($"-remove {old}: the ensemble has no such server, and {line} is not in it yet.");
        while (await NextAsync(list, pairs) is var (old, line))
        {
            await guide.RequireWholeAsync(await guide.States.WithoutStoppedAsync(list, old));
            guide.Say($"replacing server {old} by {line}");
            var change = new Reconfiguration { Leaving = [old], Joining = [line], Version = list.Version };
            var plan = await _changes.PlanAsync(change);
            list = MemberChange.Parse(await _changes.MakeAsync(change, plan, isForced: false)) ?? await _changes.ReadAsync();
            var servers = guide.States.AddressesOf(list.Members.Values.ToArray());
            client.SetServers(string.Join(',', servers) + client.Root);
            await guide.RequireWholeAsync(servers);
            guide.Say($"Server {old} has no vote any more, and all others are in sync. You can stop server {old}.");
        }

        guide.Say($"{MemberPlan.Of(list.Voters)} vote.");
    }

    /// <summary>The number in a line <c>server.N=...</c>.</summary>
    /// <exception cref="UsageException">There is none.</exception>
    public static long NumberOf(string line) =>
        line.Split('=')[0].Split('.') is ["server", var digits]
        && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new UsageException($"-add {line}: expected server.N=host:2888:3888;2181.");

    private static bool IsDone(EnsembleConfig list, (long Old, string New) pair) =>
        !list.Members.ContainsKey(pair.Old) && list.Members.ContainsKey(NumberOf(pair.New));

    // The leader is the last, so that leadership moves only once.
    private async Task<(long Old, string New)?> NextAsync(EnsembleConfig list, IEnumerable<(long Old, string New)> pairs)
    {
        var answers = await guide.States.AskAsync(list.Members.Values.ToArray());
        var left = pairs.Where(pair => !IsDone(list, pair)).ToArray();
        return left.Length > 0 ? left.MinBy(pair => answers.GetValueOrDefault(pair.Old)?.Mode == "leader") : null;
    }
}
