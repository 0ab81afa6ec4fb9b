using Microsoft.AspNetCore.Http;
using Quoll.Admin.Http;
using Quoll.Core.Access;

namespace Quoll.Admin.Api;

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
