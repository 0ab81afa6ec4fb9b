using Quoll.Core.Clients;
using Quoll.Protocol;

namespace Quoll.Core.Requests;

/// <summary>Receives what committed transactions and replies mean for sessions and their connections.</summary>
internal interface ISessionEvents
{
    /// <summary>Any server has created a session.</summary>
    void OnSessionCreated(long id);

    /// <param name="id">A session that has ended.</param>
    /// <param name="askedFor">The client that closed it, if it is connected here.</param>
    void OnSessionClosed(long id, Client? askedFor);

    /// <summary>The connection's session has moved to another server, or is closing.</summary>
    void OnSessionLeft(Client client);

    /// <summary>A client has resumed a session at any server, by this transaction.</summary>
    void OnSessionMoved(long id, Zxid move);

    /// <summary>Answers a request of an operator, which may end connections.</summary>
    void OnMaintenance(in ClientRequest request);
}
