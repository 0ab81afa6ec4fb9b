using Quoll.Core.Clients;
using Quoll.Core.Requests;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Core.Connections;

/// <summary>
/// Closes connections in order: the server stops reading, answers what it has read, and says farewell.
/// </summary>
internal sealed class Dismissals(ClientService service, Database database, ClientContext context)
{
    private readonly List<(Client Client, CloseReason Reason)> _waiting = [];

    /// <summary>The connections that <see cref="Shed"/> can close. A local session cannot move.</summary>
    public IEnumerable<Client> Candidates => context.Clients.All
        .Where(client => client is { State: ClientState.Open, IsDismissed: false, Session.IsLocal: false });

    /// <summary>True if all dismissed connections are closed.</summary>
    public bool AreDone => _waiting.Count == 0;

    /// <summary>
    /// Dismisses up to so many clients, and returns their number. Owners of ephemeral znodes come last, because they
    /// may hold locks. Otherwise idle clients come first.
    /// </summary>
    /// <param name="count">The number of connections to close.</param>
    /// <param name="spared">The client that asks for it, if any.</param>
    /// <param name="reason">The reason.</param>
    public int Shed(int count, Client? spared, CloseReason reason = CloseReason.Shed)
    {
        var chosen = Candidates.Where(client => client != spared)
            .OrderBy(client => database.Tree.Owned.FirstEphemeral(client.SessionId) != 0)
            .ThenBy(client => !IsIdle(client))
            .ThenBy(client => client.Stats.LastResponse)
            .Take(count)
            .ToList();
        return Dismiss(chosen, reason);
    }

    /// <summary>
    /// Takes back the memory that connections have borrowed from the tree. Those that are already closing do not count,
    /// because they linger until their clients react.
    /// </summary>
    public void ShedForMemory(long limit, Func<Client, long> sizeOf)
    {
        if (Candidates.Sum(sizeOf) is var all && all > limit)
            Shed((int)Math.Ceiling(Candidates.Count() * (all - limit) / (double)all), null, CloseReason.ShedForMemory);
    }

    /// <summary>Dismisses the clients whose changes a full disk has refused, so that they try another server.</summary>
    public void ShedRefusedWriters() => Dismiss(
        [.. Candidates.Where(client => client.HasMetFullDisk)], CloseReason.DiskFull);

    public int Dismiss(List<Client> chosen, CloseReason reason)
    {
        var why = reason switch
        {
            CloseReason.ShedForMemory => "because memory is short",
            CloseReason.DiskFull => "because this server's disk is full, and other servers have space",
            CloseReason.InheritanceEnded => "because they rely on a path that the leader's inheritAcls has lost",
            _ => "at an operator's request",
        };
        chosen.ForEach(client => client.IsDismissed = true);
        _waiting.AddRange(chosen.Select(client => (client, reason)));
        if (chosen.Count > 0)
            context.Outbox.Notices.Add(new Notice(NoticeKind.ConnectionsShed, 0, chosen.Count, why));
        return chosen.Count;
    }

    /// <summary>Closes the connections whose requests are all answered.</summary>
    public void CloseAnswered()
    {
        if (_waiting.Count > 0 && !service.State.IsHolding)
            _waiting.RemoveAll(waiting => TryClose(waiting.Client, waiting.Reason));
    }

    /// <summary>The server stops: closes all connections now.</summary>
    public void CloseAll()
    {
        if (service.State.IsHolding)
            service.Hold.Abandon(context.Clients.All, CloseReason.Stopping);
        foreach (var client in context.Clients.All)
            Close(client, CloseReason.Stopping);
    }

    /// <summary>
    /// The same after the role has ended. Closing a connection would submit its held changes, so those with open
    /// requests are closed only after the server has stopped submitting.
    /// </summary>
    public void CloseWithoutRole()
    {
        if (service.State.Submits)
        {
            foreach (var client in context.Clients.All)
                TryClose(client, CloseReason.Stopping);
            service.State.Enter(ServingMode.Closed);
        }

        CloseAll();
    }

    // Clients send a ping when they have had nothing to ask for a third of their timeout.
    private static bool IsIdle(Client client) =>
        client.Outstanding == 0 && client.Stats.LastOperation == Clients.Operations.NameOf(OpCode.Ping);

    private bool TryClose(Client client, CloseReason reason)
    {
        if (client.State != ClientState.Closed && client.Outstanding > 0)
            return false;
        Close(client, reason);
        return true;
    }

    // Other clients take the farewell for the answer to a ping, so it must renew the session.
    // During a login, clients expect no other frame: kazoo would end for good.
    private void Close(Client client, CloseReason reason)
    {
        if (client.HasRequested && client.Outstanding == 0 && service.Expiry.TryRenew(client))
            context.Outbox.Clients.Reply(client, ReservedXid.Ping, Farewell.Zxid, ErrorCode.Ok);
        service.Disconnect(client, reason);
    }
}
