using Microsoft.AspNetCore.Http;
using Quoll.Core.Access;
using Quoll.Server.Admin;

namespace Quoll.Server.Api;

/// <summary>Who may use a route. The ACLs of the znodes in an answer apply besides.</summary>
internal enum Clearance
{
    /// <summary>Whoever reaches the port. The answer tells nothing about the server's data.</summary>
    Anyone,

    /// <summary>Whoever the <see cref="Gate"/> admits.</summary>
    Client,

    /// <summary>A client that may read the znode <c>/</c>.</summary>
    ReaderOfRoot,

    /// <summary>A client whom an ACL names, on a server that takes changes.</summary>
    KnownUser,

    /// <summary>A known user who has turned changes on, or who sends no token.</summary>
    Writer,
}

/// <summary>A request that has passed the guards of its route.</summary>
/// <param name="Caller">Its sender.</param>
/// <param name="Path">The part of its path after the topic.</param>
/// <param name="Request">The request itself.</param>
internal sealed record ApiRequest(Caller Caller, string Path, HttpRequest Request)
{
    public IQueryCollection Query => Request.Query;

    public ProvedIdentity[] Identities => Caller.Identities;

    /// <summary>The sender has left.</summary>
    public CancellationToken Left => Request.HttpContext.RequestAborted;
}

/// <summary>One kind of request of the API.</summary>
internal sealed record ApiRoute(string Method, string Topic, Clearance Needs, Func<ApiRequest, Task<HttpAnswer>> Answer);
