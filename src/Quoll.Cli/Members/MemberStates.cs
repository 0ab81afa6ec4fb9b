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
        AddressOf(list.Members[id], [.. list.Members.Values], _named, invocation.Tls is not null)
        ?? throw new UsageException(
            $"The address for clients of server {id} is unknown. Name it in --server, or write its port at the end of its line, as ;2181.");

    /// <summary>
    /// Returns the addresses at which this program reaches all members: those in their lines, or else those of <c>--server</c>.
    /// </summary>
    /// <exception cref="UsageException">Some are unknown.</exception>
    public string[] AddressesOf(IReadOnlyCollection<Member> members)
    {
        var known = members.Select(member => AddressOf(member, members, _named, invocation.Tls is not null)).OfType<string>().ToArray();
        if (known.Length == members.Count)
            return known;
        return _named.Length == members.Count
            ? _named
            : throw new UsageException(
                $"The ensemble has {MemberPlan.Of(members.Select(member => member.Id))}: name each of them in --server.");
    }

    /// <summary>Returns the answers of these members, without those whose address for clients is unknown.</summary>
    public async Task<IReadOnlyDictionary<long, AskedServer>> AskAsync(IReadOnlyCollection<Member> members)
    {
        var answers = await Task.WhenAll(
            from member in members
            let address = AddressOf(member, members, _named, invocation.Tls is not null)
            where address is not null
            select AskAsync(member.Id, address));
        return answers.ToDictionary();
    }

    /// <summary>
    /// The address at which this program reaches a member, as host:port; null if it is unknown. Without an address for clients in the
    /// member's line, it is the server in <c>--server</c> on the same host, if there is only one.
    /// </summary>
    /// <param name="member">The member.</param>
    /// <param name="all">All members.</param>
    /// <param name="named">The servers of <c>--server</c>.</param>
    /// <param name="isTls">This program connects with TLS.</param>
    public static string? AddressOf(Member member, IReadOnlyCollection<Member> all, IReadOnlyCollection<string> named, bool isTls)
    {
        var host = member.Addresses[0].Host;
        var (ownHost, port) = (isTls || member.ClientPort is null) && member.SecureClient is { } secure
            ? (secure.Host, secure.Port)
            : (member.ClientHost, member.ClientPort);
        if (port is { } known)
            return ClientAddresses.Join(member, ownHost, known);

        var there = named.Where(server => server[..server.LastIndexOf(':')] == Member.InBrackets(host)).ToArray();
        return there.Length == 1 && all.Count(other => other.Addresses[0].Host == host) == 1 ? there[0] : null;
    }

    /// <summary>Waits until one of these servers leads, and all others are in sync with it.</summary>
    /// <param name="timeout">The longest time to wait.</param>
    /// <param name="servers">The addresses of all servers.</param>
    /// <returns>The fault, if the time is over; otherwise null.</returns>
    public Task<string?> UntilWholeAsync(TimeSpan timeout, IReadOnlyCollection<string> servers) => UntilAsync(timeout, async () =>
        EnsembleCheck.Problem(await AskAsync(servers), reached: 0)
            ?? (await LagsAsync(servers)).Values.FirstOrDefault());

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
            "The servers cannot be checked: this program's server does not confirm a transaction and report its zxid.");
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
