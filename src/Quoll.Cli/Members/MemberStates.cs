using System.Diagnostics;
using Quoll.Cli.Shell;
using Quoll.Client;
using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Members;

/// <summary>Asks the members of an ensemble for their state, and waits for changes of it.</summary>
internal sealed class MemberStates(Invocation invocation)
{
    private const int MaxAttempts = 3;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(50);
    private readonly string[] _named = [.. StatusCommands.Servers(invocation)];

    /// <summary>Returns the addresses of all members, without one member if it has stopped.</summary>
    public async Task<string[]> WithoutStoppedAsync(EnsembleConfig list, long mayHaveStopped)
    {
        Member[] members = [.. list.Members.Values];
        var answers = await AskAsync(members);
        return AddressesOf(answers.GetValueOrDefault(mayHaveStopped) is { Answers: false }
            ? [.. members.Where(member => member.Id != mayHaveStopped)]
            : members);
    }

    /// <summary>Returns the address at which this program reaches a member.</summary>
    /// <exception cref="UsageException">It is unknown.</exception>
    public string AddressOf(long id, EnsembleConfig list) =>
        Stated(list.Members[id], list.Members.Values)
        ?? throw new UsageException(
            $"The client address of server {id} is unknown. "
            + "Name it in --server, or append the port to its server.N entry, as in ;2181.");

    /// <summary>
    /// Returns the addresses at which this program reaches all members: those in their lines, or else those of <c>--server</c>.
    /// </summary>
    /// <exception cref="UsageException">Some are unknown.</exception>
    public string[] AddressesOf(IReadOnlyCollection<Member> members) => Stated(members) ?? throw new UsageException(
        $"The ensemble has {MemberPlan.Of(members.Select(member => member.Id))}: name each of them in --server.");

    /// <summary>As <see cref="AddressesOf"/>, but a survey finds the members that nobody has named.</summary>
    public async Task<string[]> FindAddressesAsync(EnsembleConfig config)
    {
        Member[] members = [.. config.Members.Values];
        var found = Stated(members) ?? [.. (await FindAsync(config)).Values.Select(server => server.Asked.Server)];
        return found.Length == members.Length ? found : AddressesOf(members);
    }

    /// <summary>Surveys the ensemble, and returns the state of each member that it could ask.</summary>
    public async Task<Dictionary<long, SurveyedServer>> FindAsync(EnsembleConfig config)
    {
        await using var survey = new ShellSurvey(invocation) { Ensemble = config };
        var state = await survey.RunAsync(_named);
        var found = new Dictionary<long, SurveyedServer>();
        foreach (var server in state.Servers)
        {
            if (server is { HasAddress: true, Answer: { IsAsked: true, Id: { } id } } && config.Members.ContainsKey(id))
                found.TryAdd(id, server);
        }

        return found;
    }

    /// <summary>Returns the answers of these members, without those whose address for clients is unknown.</summary>
    public async Task<IReadOnlyDictionary<long, AskedServer>> AskAsync(IReadOnlyCollection<Member> members)
    {
        var answers = await Task.WhenAll(
            from member in members
            let address = Stated(member, members)
            where address is not null
            select AskAsync(member.Id, address));
        return answers.ToDictionary();
    }

    /// <summary>Waits until one of these servers leads, and all others are in sync with it.</summary>
    /// <param name="timeout">The longest time to wait.</param>
    /// <param name="servers">The addresses of all servers.</param>
    /// <returns>The fault, if the time is over; otherwise null.</returns>
    public Task<string?> UntilWholeAsync(TimeSpan timeout, IReadOnlyCollection<string> servers) => UntilAsync(timeout, async () =>
        EnsembleCheck.Problem(await AskAsync(servers)) ?? (await LagsAsync(servers)).Values.FirstOrDefault());

    /// <inheritdoc cref="SyncProof.LagsAsync"/>
    public Task<IReadOnlyDictionary<string, string>> LagsAsync(IEnumerable<string> servers) =>
        new SyncProof(TransactAsync, AskAsync, () => Task.Delay(ShortPause, invocation.Stop)).LagsAsync(servers);

    /// <summary>Returns the answers of these servers, in this order.</summary>
    public Task<AskedServer[]> AskAsync(IEnumerable<string> servers) =>
        Task.WhenAll(servers.Select(AskAsync));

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

    private string? Stated(Member member, IEnumerable<Member> all) =>
        ClientAddresses.Stated(member, all, _named, invocation.Tls is not null);

    private string[]? Stated(IReadOnlyCollection<Member> members)
    {
        string[] known = [.. members.Select(member => Stated(member, members)).OfType<string>()];
        return Array.Find([known, _named], addresses => addresses.Length == members.Count);
    }

    private Task<AskedServer> AskAsync(string server) => AskedServer.AskAsync(server, invocation.Tls, invocation.Stop);

    private async Task<KeyValuePair<long, AskedServer>> AskAsync(long id, string address) =>
        new(id, await AskAsync(address));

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
            "The servers cannot be checked: "
            + "the connected server did not commit a test transaction and report its zxid.");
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
