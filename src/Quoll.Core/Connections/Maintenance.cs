using System.Text;
using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Requests;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Connections;

/// <summary>
/// Answers operators' requests. Those that move clients or the leadership need the permission for <c>reconfig</c>. An
/// ACL can grant that to anyone or to an address, so only an owner of the root may end a session.
/// </summary>
internal sealed class Maintenance(
    Database database, AccessControl access, Dismissals dismissals, SessionExpiry expiry, ClientContext context)
{
    private const string NeedsOwner = "only the superuser, or a user to whom the ACL of / grants all permissions by "
        + "name, may end a session. Log in as such a user, with --auth";

    private readonly ClientLane _lane = context.Outbox.Clients;

    public void Answer(in ClientRequest request)
    {
        var reader = new JuteReader(request.Body);
        var (action, argument) = MaintenanceRequest.Read(ref reader);
        if (reader.Malformed)
            Refuse(request, ErrorCode.MarshallingError);
        else if (action == (int)MaintenanceAction.SetPass)
            SetPass(request, argument);
        else if (action == (int)MaintenanceAction.EndSession)
            EndSession(request, argument);
        else if (!MayMaintain(request.Identities))
            Refuse(request, ErrorCode.NoAuth);
        else if (action == (int)MaintenanceAction.HandOver)
            Reply(request, 0, context.HandOver(argument));
        else if (action == (int)MaintenanceAction.Shed && argument is >= 0 and <= int.MaxValue)
            Reply(request, dismissals.Shed((int)argument, request.Client), null);
        else
            Refuse(request, ErrorCode.BadArguments);
    }

    private void SetPass(in ClientRequest request, long pass)
    {
        request.Client.Pass = pass;
        Reply(request, 0, null);
    }

    // Each refusal is a text. The shell can then recognize an older server, which returns NoAuth or BadArguments.
    private void EndSession(in ClientRequest request, long session)
    {
        if (OwnerAmong(request.Identities) is not { } owner)
            Reply(request, 0, NeedsOwner);
        else if (!context.Leads() || context.State.Mode != ServingMode.Serving)
            Reply(request, 0, "the server that received the request is not the leader, or is stepping down");
        else if (!context.State.DiskHasFreeSpace)
            Reply(request, 0, "the leader's disk is full");
        else
            Reply(request, expiry.TryExpire(session, $"{owner} at {request.Client.Address}") ? 1 : 0, null);
    }

    // The name of another digest identity could be a password, or any text that the client has chosen for the log.
    private string? OwnerAmong(ProvedIdentity[] identities)
    {
        if (Array.Find(identities, identity => access.OwnsRoot(database.Tree, [identity])) is not { } owner)
            return null;
        return AccessControl.VerifiedNameIn(identities)?.Name ?? AccessControl.NameOf(owner);
    }

    private bool MayMaintain(ProvedIdentity[] identities)
    {
        var tree = database.Tree;
        var config = tree.Find(Database.ConfigPath);
        return config != 0 && access.Allows(tree.Acls[tree[config].Acl], Permissions.Write, identities);
    }

    private void Refuse(in ClientRequest request, ErrorCode error) =>
        _lane.Reply(request.Client, request.Xid, database.LastProcessed.Value, error);

    private void Reply(in ClientRequest request, int count, string? refusal)
    {
        var writer = _lane.BeginReply(request.Xid, database.LastProcessed.Value, ErrorCode.Ok);
        writer.Write(new MaintenanceResponse(count, refusal is null ? null : Encoding.UTF8.GetBytes(refusal)));
        _lane.EndFrame(ref writer, request.Client);
    }
}
