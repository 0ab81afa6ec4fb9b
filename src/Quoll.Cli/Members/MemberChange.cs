using System.Diagnostics;
using System.Text;
using Quoll.Client;
using Quoll.Core.Quorum;
using Quoll.Core.Requests;
using Quoll.Protocol;

namespace Quoll.Cli.Members;

/// <summary>
/// Changes the ensemble configuration of a running ensemble: checks that a quorum remains, waits until new voters are
/// in sync, sends the request,
/// and finds out whether the change was made if the answer is lost.
/// </summary>
/// <param name="invocation">The running command.</param>
/// <param name="client">A client of the ensemble.</param>
/// <param name="timeout">The longest time to wait for new voters.</param>
internal sealed class MemberChange(Invocation invocation, ZooKeeperClient client, TimeSpan timeout)
{
    /// <summary>No list has this version: a request that requires it changes nothing.</summary>
    private const long VersionOfNone = 1;

    /// <summary>A running server counts as refused if it does not serve in so many checks, a second apart.</summary>
    private const int MaxIdleChecks = 3;

    private readonly MemberStates _states = new(invocation);

    /// <summary>Returns an ensemble configuration; null if the server that has it belongs to no ensemble.</summary>
    public static EnsembleConfig? Parse(Znode znode) => EnsembleConfig.Parse(Encoding.UTF8.GetString(znode.Data));

    /// <summary>Returns the current list.</summary>
    public Task<EnsembleConfig> ReadAsync() => ReadAsync(client, invocation.Stop);

    /// <inheritdoc cref="ReadAsync()"/>
    public static async Task<EnsembleConfig> ReadAsync(ZooKeeperClient client, CancellationToken stop) =>
        Parse(await client.GetConfigAsync(stop))
        ?? throw new ShellException("This server is standalone: it has no ensemble configuration.");

    /// <summary>Returns true if the servers have <c>reconfigEnabled=true</c>.</summary>
    public async Task<bool> IsEnabledAsync()
    {
        try
        {
            await ProbeAsync(new Reconfiguration { Leaving = [0] });
            return true;
        }
        catch (NoAuthException)
        {
            return true;
        }
        catch (ZooKeeperException e) when (e.Error == ErrorCode.ReconfigDisabled)
        {
            return false;
        }
    }

    /// <summary>Warns of entries that would open a plaintext port on an ensemble that is reached with TLS.</summary>
    public async Task WarnOfPlaintextAsync(IEnumerable<string> entries)
    {
        if (invocation.Tls is null || Parse(await client.GetConfigAsync(invocation.Stop)) is not { } current)
            return;
        foreach (var warning in EntryAdvice.PlaintextWarnings(current, entries))
            invocation.Console.Note(warning);
    }

    /// <summary>Plans a change. Returns null if the servers would refuse it: their answer says why.</summary>
    public async Task<MemberPlan?> PlanAsync(Reconfiguration change)
    {
        if (Parse(await client.GetConfigAsync(invocation.Stop)) is not { } before || Wanted(before, change) is not { } after)
            return null;
        var found = await _states.AskAsync(before, after);
        var (old, next) = found;
        var answers = old.UnionBy(next, each => each.Key).ToDictionary();
        var lags = await _states.LagsAsync(from server in answers.Values where server.Serves select server.Name);
        var silent = answers.Keys.Where(id => !answers[id].Serves || lags.ContainsKey(answers[id].Name));
        var taken = await Task.WhenAll(
            from member in after.Members.Values
            where old.GetValueOrDefault(member.Id) is { Answers: true }
            select NewPorts.TakenAsync(member, before, invocation.Stop));

        return new MemberPlan(before, after, silent.Where(_ => !found.IsBlind).ToHashSet())
        {
            Replaced = [.. old.Keys.Where(id => !old[id].Runs && next.GetValueOrDefault(id) is { Answers: true })],
            Unhealthy = answers.Where(each => each.Value.Fault is not null && !found.IsBlind)
                .ToDictionary(each => each.Key, each => each.Value.Fault!),
            Links = found.Links,
            TakenPorts = [.. taken.SelectMany(ports => ports)],
            Unchecked = [.. after.Voters.Order().Select(id => after.Members[id]).Where(IsUnchecked)],
        };

        // The command waits for a new voter that is silent, but not for one that has moved.
        bool IsUnchecked(Member voter) => before.Voters.Contains(voter.Id)
            ? HasMoved(voter) && next.GetValueOrDefault(voter.Id) is not { Answers: true }
            : !next.ContainsKey(voter.Id);

        bool HasMoved(Member voter) => voter.Addresses.ExceptBy(
            before.Members[voter.Id].Addresses.Select(address => address.Host), address => address.Host).Any();
    }

    /// <summary>Makes a change. Returns the new list.</summary>
    /// <param name="change">The change.</param>
    /// <param name="plan">Its plan, if there is one.</param>
    /// <param name="isForced">Sends the request whatever the state of the servers is.</param>
    /// <exception cref="ShellException">The change was not made, or would stop the ensemble.</exception>
    public async Task<Znode> MakeAsync(Reconfiguration change, MemberPlan? plan, bool isForced)
    {
        if (plan is null || isForced)
            return await SendAsync(change);
        if ((await NewVotersNotInSyncAsync(plan)).Count == 0)
            return await SendIfSafeAsync(change, plan);
        await CheckPermissionAsync(change);
        var start = Stopwatch.GetTimestamp();
        if (await AwaitNewVotersAsync(plan, timeout, mayList: true) is not { } waiting)
            return await SendIfSafeAsync(change, plan);

        // Servers with TLS or Kerberos accept only the hosts in their list, and only a permitted client can add one.
        var added = MemberPlan.Of(plan.NewVoters.Select(member => member.Id).Where(waiting.Members.ContainsKey));
        invocation.Console.Note(
            $"adding {added} without voting rights until synchronization is complete: with TLS or Kerberos, "
            + "a server must be a member before it can synchronize");
        try
        {
            var version = Parse(await SendAsync(Whole(waiting, plan.Before.Version)))!.Version;
            await AwaitNewVotersAsync(plan, timeout - Stopwatch.GetElapsedTime(start), mayList: false);
            return await SendIfSafeAsync(Whole(plan.After, version), plan);
        }
        catch (Exception e) when (e is ShellException or ZooKeeperException or OperationCanceledException)
        {
            await RestoreAsync(plan.Before, waiting);
            throw;
        }
    }

    private static Reconfiguration Whole(EnsembleConfig list, long ifVersion) =>
        new() { Members = MemberPlan.LinesOf(list), Version = ifVersion };

    private static EnsembleConfig? Wanted(EnsembleConfig current, Reconfiguration change) =>
        change.Version != -1 && change.Version != current.Version ? null
        : change.Members.Count > 0 ? EnsembleConfig.Parse(string.Join('\n', change.Members))
        : ReconfigPrep.Changed(current, string.Join(',', change.Leaving), string.Join(',', change.Joining));

    /// <summary>Why the whole new list of a change is invalid; null if it is valid, or if there is none.</summary>
    public static string? WhyNoList(Reconfiguration change) =>
        change.Members.Count > 0 && EnsembleConfig.Parse(string.Join('\n', change.Members), out var error) is null
            ? $"The new configuration is invalid: {error}."
            : null;

    // The servers answer BadArguments without a reason.
    private static string WhyInvalid(EnsembleConfig current, Reconfiguration change)
    {
        if (Wanted(current, change) is { Voters.Count: 1 })
            return "An ensemble with a single voter needs standaloneEnabled=false on all servers.";
        if (WhyNoList(change) is { } fault)
            return fault;
        if (change.Members.Count == 0 && !current.IsPlain)
        {
            return "The configuration has groups or weights: "
                + "give the complete new configuration with -members or -file.";
        }

        return EntryAdvice.AfterRefusal(current);
    }

    private async Task<Znode> SendIfSafeAsync(Reconfiguration change, MemberPlan plan) =>
        (await PlanAsync(change) ?? plan).Obstacle is { } obstacle
            ? throw new ShellException(
                $"Nothing was changed: {obstacle}.\n"
                + "Start or repair those servers first, or use quoll reconfig --force.")
            : await SendAsync(change);

    private async Task<Znode> SendAsync(Reconfiguration change)
    {
        var before = await client.GetConfigAsync(invocation.Stop);
        try
        {
            return await client.ReconfigureAsync(change, invocation.Stop);
        }
        catch (ConnectionLossException e) when (e.Outcome == RequestOutcome.Unknown)
        {
            // A leader that is removed may close its connections before it answers.
            return await FindOutAsync(before, change);
        }
        catch (ZooKeeperException e) when (e.Error == ErrorCode.BadArguments && Parse(before) is { } current)
        {
            throw new ShellException($"{Errors.Explain(e, client)}\n{WhyInvalid(current, change)}");
        }
    }

    // This also runs after Ctrl+C. The client's timeout for requests bounds it.
    private async Task RestoreAsync(EnsembleConfig before, EnsembleConfig waiting)
    {
        await client.SyncAsync(cancellationToken: CancellationToken.None);
        if (Parse(await client.GetConfigAsync(CancellationToken.None)) is { } now && MemberPlan.IsSame(now, waiting))
            await client.ReconfigureAsync(Whole(before, now.Version), CancellationToken.None);
    }

    /// <summary>Waits until the new voters are in sync, and returns null.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="longest">The longest time to wait.</param>
    /// <param name="mayList">If they run and do not serve, returns a list that has them without a vote.</param>
    private async Task<EnsembleConfig?> AwaitNewVotersAsync(MemberPlan plan, TimeSpan longest, bool mayList)
    {
        EnsembleConfig? waiting = null;
        var idleChecks = 0;
        var problem = await _states.UntilAsync(longest, async () =>
        {
            if (await NewVotersNotInSyncAsync(plan) is not [var first, ..] missing)
                return null;
            idleChecks = missing.TrueForAll(voter => voter.IsIdle) ? idleChecks + 1 : 0;
            if (mayList && idleChecks > MaxIdleChecks)
                waiting = plan.WithWaiting([.. missing.Select(voter => voter.Member)]);
            return waiting is null ? $"server {first.Member.Id} is not in sync: {first.Why}" : null;
        });
        return problem is null
            ? waiting
            : throw new ShellException(
                $"Nothing was changed: {problem}.\n"
                + "Start the new server with its own server.N entry and those of the others, and run this command "
                + "again. If the server is already running, quoll status and its log say why it has not joined.\n"
                + "quoll reconfig --force adds the server without waiting until it is in sync.");
    }

    // A server is idle if it runs and has no leader. Servers whose address for clients is unknown are not checked.
    private async Task<List<(Member Member, bool IsIdle, string Why)>> NewVotersNotInSyncAsync(MemberPlan plan)
    {
        if (plan.NewVoters.Count == 0)
            return [];
        var (_, answers) = await _states.AskAsync(plan.Before, plan.After);
        var voters = plan.NewVoters.Where(member => answers.ContainsKey(member.Id)).ToArray();
        var lags = await _states.LagsAsync(
            from member in voters where answers[member.Id].Serves select answers[member.Id].Name);
        return
        [
            .. from member in voters
               let answer = answers[member.Id]
               let why = EnsembleCheck.ProblemOf(answer) ?? lags.GetValueOrDefault(answer.Name)
               where why is not null
               select (member, answer is { Answers: true, Serves: false }, why),
        ];
    }

    // Otherwise the user would wait for new servers, only to read that the change is not allowed. A reconfig reports a
    // wrong version before a missing permission; a write to the list's znode needs the same one, and reports it first.
    private async Task CheckPermissionAsync(Reconfiguration change)
    {
        await ProbeAsync(change);
        if (client.Root.Length > 0)
            return;
        await ExpectBadVersionAsync(
            client.SetAsync("/zookeeper/config", ReadOnlyMemory<byte>.Empty, int.MaxValue, invocation.Stop).AsTask());
    }

    private Task ProbeAsync(Reconfiguration change) => ExpectBadVersionAsync(
        client.ReconfigureAsync(change with { Version = VersionOfNone }, invocation.Stop).AsTask());

    private static async Task ExpectBadVersionAsync(Task request)
    {
        try
        {
            await request;
        }
        catch (BadVersionException)
        {
            // The request has passed all checks before that of its version, and has changed nothing.
        }
    }

    private async Task<Znode> FindOutAsync(Znode before, Reconfiguration change)
    {
        await client.SyncAsync(cancellationToken: invocation.Stop);
        var now = await client.GetConfigAsync(invocation.Stop);
        var (old, current) = (Parse(before), Parse(now));
        if (old is null || current is null)
        {
            throw new ShellException(
                "The connection was lost, so the outcome is unknown. Run quoll config to check the member list.");
        }

        if (current.Version == old.Version)
            throw new ShellException("The connection was lost, and nothing was changed. Run the command again.");
        return Wanted(old, change) is { } wanted && MemberPlan.IsSame(wanted, current)
            ? now
            : throw new ShellException(
                "The connection was lost during the reconfig, and another client has since changed the member list. "
                + "Run quoll config to check whether your change was applied.");
    }
}
