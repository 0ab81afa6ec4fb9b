using Microsoft.AspNetCore.Http;
using Quoll.Admin.Http;

namespace Quoll.Admin.Commands;

/// <summary>Guards the commands for which Apache's server demands all permissions on the root.</summary>
internal static class RootOwner
{
    /// <param name="subject">The server.</param>
    /// <param name="request">The request.</param>
    /// <param name="action">What the caller wants to do, for the log.</param>
    /// <param name="refusal">The first part of the message for other callers.</param>
    /// <returns>The caller.</returns>
    /// <exception cref="ApiException">The caller is not the superuser, and the root's ACL does not name it.</exception>
    public static async Task<Caller> CheckAsync(
        AdminSubject subject, HttpRequest request, string action, string refusal)
    {
        if (Gate.LoginOf(request) is not [var scheme, ..])
        {
            throw new ApiException(
                StatusCodes.Status401Unauthorized, "no-auth", "Auth info is missing for the command");
        }

        var (gate, loop) = (subject.Gate, subject.Loop);
        var caller = gate.Identify(request);

        // As on Apache's server, owners may use a management network on which no client port listens.
        gate.CheckCredentials(caller);
        var identities = caller.Identities;
        var isOwner = await loop.AskAsync(peer =>
            scheme == "ip" ? peer.Introspection.AddressOwnsRoot(identities) : peer.Introspection.OwnsRoot(identities));
        if (isOwner)
            return caller;

        // A wrong digest password shows only here.
        if (scheme == "digest")
            gate.OnFailed(caller, scheme, caller.User,
                $"the password is wrong, or the user lacks permission to {action}");
        throw ApiException.NoAuth(
            $"{refusal}, unless the ACL of / explicitly grants all permissions to your user or address.");
    }
}
