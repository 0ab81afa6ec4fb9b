using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Quoll.ServiceDiscovery;

/// <summary>Refuses a call for a name of this host that it does not serve now, before the program sees it.</summary>
internal sealed class CallRefusals(IEnumerable<Listing> listings, ServicePresence presence) : IStartupFilter
{
    private readonly ILookup<string, Listing> _listings = listings.ToLookup(each => each.Name);

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
        app => next(app.Use(rest => context =>
        {
            if (TakeName(context.Request.Headers) is not { } name || !Refuses(name))
                return rest(context);
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            context.Response.Headers["Quoll-Refused"] = name;
            return Task.CompletedTask;
        }));

    // The header is removed, so that this host does not forward it. With another address, the call was redirected.
    private static string? TakeName(IHeaderDictionary headers) =>
        !headers.Remove(NamedCalls.Header, out var header) ? null : header.ToString().Split(' ') switch
        {
            [var name] => name,
            [var name, var address] when address == headers.Host => name,
            _ => null,
        };

    // Other names pass: a proxy may have forwarded the header.
    private bool Refuses(string name) =>
        _listings.Contains(name) && (presence.HasLeft || !_listings[name].Any(Answers));

    private bool Answers(Listing listing) =>
        !listing.IsOfLeader || presence.Terms.GetValueOrDefault(listing) is { Answers: true };
}
