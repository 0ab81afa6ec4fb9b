using System.Text;
using Quoll.Client;
using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Members;

/// <summary>
/// Moves servers of an ensemble to new machines, one at a time, where the ensemble configuration is in configuration
/// files. The operator changes
/// the files and restarts the servers.
/// </summary>
/// <param name="invocation">The running command.</param>
/// <param name="client">A client of the ensemble.</param>
/// <param name="guide">Waits for the restarts.</param>
internal sealed class MachineExchange(Invocation invocation, ZooKeeperClient client, RestartGuide guide)
{
    private const string IfRefused =
        ". If the servers use quorum TLS or Kerberos, they reject hosts that are not in their configuration. "
        + "In that case, add the new server's entry to the other servers now, "
        + "and restart them one by one";

    private readonly MemberChange _changes = new(invocation, client, guide.Timeout);

    /// <param name="line">The new line of an existing number.</param>
    public async Task RunAsync(string line)
    {
        var before = await _changes.ReadAsync();
        var number = MemberExchange.NumberOf(line);
        if (!before.Members.ContainsKey(number))
        {
            throw new UsageException(
                $"-add {line}: without reconfigEnabled=true, a new server must keep the id of the old one.");
        }

        var member = MemberExchange.MemberOf(line);
        var after = before.WithEntry(member);
        var found = await guide.States.AskAsync(before, after);
        var others = after.Members.Keys.Except([number]).Select(id => MemberStates.AddressOf(id, found.New)).ToList();

        // The checks need a connection with the ensemble, also if --server names only the server that stops.
        if (others.Count > 0)
            client.SetServers(string.Join(',', others) + client.Root);
        await guide.AwaitSuccessorAsync(before, after, number, old => StepsFor(after, number, old), ProblemOf);
        var servers = await guide.RequireWholeAsync(after);
        var address = MemberStates.AddressOf(number, await guide.States.AskAsync(after));
        await RestartOthersAsync(after, servers, address, member);
        guide.Say($"Server {number} has moved to {address}, and all servers have its new address.");
    }

    private static string StepsFor(EnsembleConfig after, long number, string old)
    {
        var wildcards =
            from other in after.Members.Values
            where other.Id != number && HostAddresses.IsWildcard(other.Addresses[0].Host)
            select $"\nIn the new server's zoo.cfg, replace {other.Addresses[0].Host} after server.{other.Id}= "
                + $"with the host name of server {other.Id}, so that the new server can reach it.";
        return $"""
            Stop server {number} at {old}: two servers must never have the same id.
            Then start the new one, with an empty data directory, myid set to {number}, and these lines in zoo.cfg:
            {string.Join('\n', MemberPlan.LinesOf(after).Select(line => $"  {line}"))}{string.Concat(wildcards)}
            """;
    }

    private static string? ProblemOf(string address, SurveyedServer? successor) => successor is { Serves: true }
        ? null
        : $"{address} is not serving yet{(successor is { Answers: true } ? IfRefused : "")}";

    // The leader is the last, so that there is only one election.
    private async Task RestartOthersAsync(EnsembleConfig list, string[] servers, string moved, Member member)
    {
        var left = servers.Where(server => server != moved).ToList();
        while (left.Count > 0)
        {
            var next = (await guide.States.AskAsync(left)).OrderBy(server => server.Leads).First();
            left.Remove(next.Name);
            await using var own = new ZooKeeperClient(client.Options with { ConnectionString = next.Name });
            if (await HasAsync(own, member, invocation.Stop) == true)
                continue;
            await guide.RequireOthersHealthyAsync(next.Name, list);
            guide.Say($"Write the new entry of server {member.Id} into the configuration of {next.Name} "
                + $"({next.Mode}), and restart {next.Name}.");
            await guide.AwaitRestartAsync(next.Name, servers, _ => HasAsync(own, member, invocation.Stop));
            guide.Say($"{next.Name} now uses the new server.{member.Id} entry, and all servers are in sync.");
        }
    }

    /// <summary>Whether a server has the member's line; null if it does not answer, as during its restart.</summary>
    internal static async Task<bool?> HasAsync(ZooKeeperClient server, Member member, CancellationToken stop)
    {
        try
        {
            var list = EnsembleConfig.Parse(Encoding.UTF8.GetString((await server.GetConfigAsync(stop)).Data));
            return list?.Members.GetValueOrDefault(member.Id)?.Addresses.SequenceEqual(member.Addresses) == true;
        }
        catch (Exception e) when (e is ConnectionLossException or RequestTimeoutException or SessionExpiredException)
        {
            return null;
        }
    }
}
