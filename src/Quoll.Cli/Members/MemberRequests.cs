using Quoll.Cli.Shell;
using Quoll.Client;
using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Tools.StatusClient;

namespace Quoll.Cli.Members;

/// <summary>Finds the members of an ensemble, and sends the requests of an operator to single servers.</summary>
internal sealed class MemberRequests(Invocation invocation)
{
    public MemberStates States { get; } = new(invocation);

    /// <exception cref="ShellException">The server is standalone.</exception>
    public async Task<EnsembleConfig> ReadConfigAsync()
    {
        var client = await invocation.ConnectAsync();
        await client.SyncAsync("/", invocation.Stop);
        return MemberChange.Parse(await client.GetConfigAsync(invocation.Stop))
            ?? throw new ShellException("This server runs alone: it has no ensemble configuration.");
    }

    /// <summary>
    /// Returns the state of each member that has an address in its line, or serves at one of <c>--server</c>.
    /// </summary>
    public async Task<Dictionary<long, AskedServer>> FindAsync(EnsembleConfig config)
    {
        var found = (await States.AskAsync([.. config.Members.Values])).ToDictionary();
        var others = StatusCommands.Servers(invocation).Except(found.Values.Select(server => server.Server));
        foreach (var server in found.Count < config.Members.Count ? await States.AskAsync(others) : [])
        {
            if (server.HasOthers && await IdOfAsync(server, config) is { } id)
                found.TryAdd(id, server);
        }

        return found;
    }

    /// <summary>Returns the number of connections that the server closes.</summary>
    /// <exception cref="ShellException">The server refuses, or does not know the request.</exception>
    public async Task<int> RequestAsync(AskedServer server, MaintenanceAction action, long argument)
    {
        if (!server.IsQuoll)
            throw new ShellException($"Nothing was done: {server.Server} does not run Quoll.");
        await using var client = await ConnectAsync(server);
        try
        {
            var (count, refusal) = await client.MaintainAsync(action, argument, invocation.Stop);
            return refusal is null ? count : throw new ShellException($"Nothing was done: {refusal}.");
        }
        catch (ZooKeeperException e) when (e.Error == ErrorCode.NoAuth)
        {
            throw new ShellException(
                "Nothing was done: this needs the permission to write /zookeeper/config, as reconfig does. "
                + "Log in as the superuser, with --auth.");
        }
        catch (ZooKeeperException e) when (e.Error == ErrorCode.Unimplemented)
        {
            throw new ShellException($"Nothing was done: {server.Server} runs an older version of Quoll.");
        }
    }

    private async Task<ZooKeeperClient> ConnectAsync(AskedServer server)
    {
        var options = invocation.Shell.Settings.Client(invocation.Parsed) with { ConnectionString = server.Server };
        return await ZooKeeperClient.ConnectAsync(options, invocation.Stop);
    }

    // The highest byte of a session id is the lowest of its server's id.
    private async Task<long?> IdOfAsync(AskedServer server, EnsembleConfig config)
    {
        await using var client = await ConnectAsync(server);
        var session = await client.GetSessionAsync(invocation.Stop);
        return config.Members.Keys.Where(id => (id & 0xff) == session.Id >>> 56).ToArray() is [var id] ? id : null;
    }
}
