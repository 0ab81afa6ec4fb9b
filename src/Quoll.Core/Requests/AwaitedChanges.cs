using Quoll.Core.Clients;
using Quoll.Core.Tree;
using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>
/// The transactions that a session waits for besides its own changes at this server: those before a sync, and those that the session
/// requested at another server.
/// </summary>
internal sealed class AwaitedChanges(Database database)
{
    private readonly PriorityQueue<(Client Client, bool IsSync), (Zxid After, long Place)> _queue = new();
    private long _place;

    /// <summary>The leader has answered a sync: the client may read once <paramref name="after"/> is applied.</summary>
    public void OnSync(Zxid after, Client client) => _queue.Enqueue((client, true), (after, _place++));

    /// <summary>
    /// A client has moved its session to this server. Its reads wait for the changes that it sent to another server.
    /// </summary>
    public void OnAttached(Session session, Proposals proposals)
    {
        Zxid? newest = null;
        foreach (var proposal in proposals)
        {
            var reader = new JuteReader(proposal.Txn.Span);
            if (TxnHeader.Read(ref reader) is var txn && txn.ClientId == session.Id && !Moves.IsOne(txn))
                newest = proposal.Zxid;
        }

        if (newest is not { } after)
            return;
        session.Requests.AddSentAhead();
        _queue.Enqueue((session.Client!, false), (after, _place++));
    }

    /// <summary>Returns the next session whose awaited transaction is applied; null if there is none.</summary>
    public SessionRequests? TakeNext()
    {
        if (!_queue.TryPeek(out var awaited, out var priority) || priority.After > database.LastProcessed)
            return null;
        _queue.Dequeue();
        var requests = awaited.Client.Session!.Requests;
        if (!awaited.IsSync)
            requests.OnChangeDone();
        else if (awaited.Client.State != ClientState.Closed)
            requests.OnSyncDone();
        return requests;
    }
}
