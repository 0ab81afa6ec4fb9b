using System.Text;
using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Connections;

/// <summary>Answers operators' requests. Those that affect others need the permission for <c>reconfig</c>.</summary>
internal sealed class Maintenance(Database database, AccessControl access, Dismissals dismissals, ClientContext context)
{
    private readonly ClientLane _lane = context.Outbox.Clients;

    public void Answer(in ClientRequest request)
    {
        var reader = new JuteReader(request.Body);
        var (action, argument) = MaintenanceRequest.Read(ref reader);
        if (reader.Malformed)
            Refuse(request, ErrorCode.MarshallingError);
        else if (action == (int)MaintenanceAction.SetPass)
            SetPass(request, argument);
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
