using System.Diagnostics;
using Quoll.Client;
using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Members;

/// <summary>Asks the members of an ensemble for their state, and waits for changes of it.</summary>
internal sealed class MemberStates(Invocation invocation)
{
    private const int MaxAttempts = 3;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns the address at which this program has asked a member.</summary>
    /// <exception cref="UsageException">It is unknown.</exception>
    public static string AddressOf(long id, IReadOnlyDictionary<long, SurveyedServer> members) =>
        members.GetValueOrDefault(id)?.Name
        ?? throw new UsageException(
            $"The client address of server {id} is unknown. "
            + "Add it to --server. If that server moves to another machine, add its old and its new address.");

    /// <inheritdoc cref="MemberSearch.AsSurveyedAsync"/>
    public Task<Dictionary<long, SurveyedServer>> FindAsync(EnsembleConfig list) =>
        SearchAsync(list, search => search.AsSurveyedAsync(list));

    /// <inheritdoc cref="MemberSearch.FindAsync(EnsembleConfig)"/>
    public Task<Dictionary<long, SurveyedServer>> AskAsync(EnsembleConfig list) =>
        SearchAsync(list, search => search.FindAsync(list));

    /// <inheritdoc cref="MemberSearch.FindAsync(EnsembleConfig, EnsembleConfig)"/>
    public Task<ChangedMembers> AskAsync(EnsembleConfig before, EnsembleConfig after) =>
        SearchAsync(before, search => search.FindAsync(before, after));

    /// <summary>Returns the addresses of all members, or why a named server cannot be recognized as one yet.</summary>
    /// <param name="list">The members.</param>
    /// <param name="mayHaveStopped">A member that is left out unless it answers.</param>
    /// <exception cref="UsageException">Some addresses are unknown.</exception>
    public Task<(string[] Addresses, string? Problem)> FindAllAsync(EnsembleConfig list, long? mayHaveStopped) =>
        SearchAsync<(string[], string?)>(list, async search =>
        {
            var found = await search.FindAsync(list);
            var ids = list.Members.Keys.Order()
                .Where(id => id != mayHaveStopped || found.GetValueOrDefault(id) is { Answers: true }).ToList();
            if (ids.TrueForAll(found.ContainsKey))
                return ([.. ids.Select(id => found[id].Name)], null);
            var unknown = search.Named.FirstOrDefault(server => server.Id is null);
            if (unknown is null || search.Named.Count < ids.Count)
                throw new UsageException($"The ensemble has {MemberPlan.Of(ids)}: name each of them in --server.");
            return ([], EnsembleCheck.ProblemOf(unknown) ?? $"the server id of {unknown.Name} is unknown. "
                + "Check that it is a member of this ensemble, and accepts client sessions");
        });

    /// <summary>Returns null if one of these servers leads, and all others are in sync; otherwise the fault.</summary>
    public async Task<string?> ProblemAsync(IReadOnlyCollection<string> servers) =>
        EnsembleCheck.Problem(await AskAsync(servers)) ?? (await LagsAsync(servers)).Values.FirstOrDefault();

    /// <inheritdoc cref="SyncProof.LagsAsync"/>
    public Task<IReadOnlyDictionary<string, string>> LagsAsync(IEnumerable<string> servers) =>
        new SyncProof(TransactAsync, AskAsync, () => Task.Delay(ShortPause, invocation.Stop)).LagsAsync(servers);

    /// <summary>Returns the answers of these servers, in this order.</summary>
    public Task<SurveyedServer[]> AskAsync(IEnumerable<string> servers) => ShellSurvey.AskAsync(invocation, servers);

    /// <summary>Waits until a check finds no problem.</summary>
    /// <param name="timeout">The longest time to wait.</param>
    /// <param name="check">Returns the current problem, or null.</param>
    /// <returns>The last problem, if the time is over; otherwise null.</returns>
    public async Task<string?> UntilAsync(TimeSpan timeout, Func<Task<string?>> check)
    {
        var start = Stopwatch.GetTimestamp();
        for (string? told = null; await check() is { } problem; told = problem)
        {
            if (Stopwatch.GetElapsedTime(start) >= timeout)
                return problem;
            if (told != problem && !invocation.Console.IsTerminal)
                invocation.Console.Note($"waiting: {problem}");
            invocation.Console.Progress($"waiting: {problem}");
            await Task.Delay(Pause, invocation.Stop);
        }

        invocation.Console.Progress(null);
        return null;
    }

    private async Task<T> SearchAsync<T>(EnsembleConfig list, Func<MemberSearch, Task<T>> find)
    {
        await using var survey = new ShellSurvey(invocation) { Ensemble = list };
        var state = await survey.RunAsync();
        return await find(new MemberSearch(state.Servers, survey.Questions, invocation.Stop));
    }

    private Task<SurveyedServer> AskAsync(string server) => ShellSurvey.AskAsync(invocation, server);

    // The client's server may change or restart at any time while the servers of an ensemble are changed.
    private async Task<long> TransactAsync()
    {
        var client = await invocation.ConnectAsync();
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (await TryTransactAsync(client) && client.State.Server is { } server
                && (await AskAsync(server)).Zxid is { } zxid)
                return zxid;
        }

        throw new ShellException(
            "Cannot check whether the servers are in sync: the ensemble's current zxid could not be determined. "
            + "Check quoll status, and try again.");
    }

    private async Task<bool> TryTransactAsync(ZooKeeperClient client)
    {
        try
        {
            await client.CommitAsync(new Transaction().Check("/"), invocation.Stop);
            return true;
        }
        catch (ZooKeeperException e) when (e.Error is ErrorCode.NoNode or ErrorCode.NoAuth)
        {
            // A check that fails takes a zxid, too.
            return true;
        }
        catch (ZooKeeperException e) when (e is ConnectionLossException or SessionExpiredException)
        {
            return false;
        }
    }
}
