using Quoll.Core.Clients;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>Answers requests that need no transaction: reads, changes that this server refuses, and the end of a local session.</summary>
internal sealed class LocalAnswers(
    Database database, Reads reads, Refusals refusals, AuditTrail? audit, ClientLane lane, ISessionEvents events)
{
    public void Answer(in ClientRequest read, Instant arrival, Instant now)
    {
        var session = read.Client.Session!;
        if (read.Op == OpCode.CloseSession && session.IsLocal)
        {
            if (read.Client.State != ClientState.Closed)
                lane.Reply(read.Client, read.Xid, database.LastProcessed.Value, ErrorCode.Ok);
            Count(read.Client, read.Op, read.Xid, now, now - arrival, isRead: true);
            lane.Stats.OnOperation(read.Op);
            events.OnSessionClosed(session.Id, read.Client);
            return;
        }

        if (Operations.IsChange(read.Op) || (refusals.IsReadOnly && read.Op == OpCode.Sync))
        {
            var error = refusals.Why(session, read);
            read.Client.HasMetFullDisk |= error == ErrorCode.SystemError;
            Refuse(read, error);
            audit?.OnRefused(read, error);
        }
        else if (read.Op == OpCode.Maintain)
        {
            events.OnMaintenance(read);
        }
        else
        {
            reads.Answer(read);
        }

        Count(read.Client, read.Op, read.Xid, now, now - arrival, isRead: true);
    }

    /// <summary>Counts an answered request.</summary>
    public void Count(Client client, OpCode op, int xid, Instant now, long latency, bool isRead)
    {
        client.Stats.OnResponse(Operations.NameOf(op), xid, database.LastProcessed.Value, now, latency);
        lane.Stats.Latency.Add(latency);
        (isRead ? lane.Stats.ReadLatency : lane.Stats.UpdateLatency).Add(latency);
    }

    // The C client aborts if a multi has no results. The other errors are Apache's, and have none there either.
    private void Refuse(in ClientRequest change, ErrorCode error)
    {
        var writer = lane.BeginReply(change.Xid, database.LastProcessed.Value, error);
        var needsResults = change.Op == OpCode.Multi && error == ErrorCode.SystemError;
        if (needsResults && MultiRequest.TryCheck(change.Body, database.Features is not null, out var parts))
        {
            for (var part = 0; part < parts; part++)
            {
                writer.Write(new MultiHeader(-1, false, (int)error));
                writer.Write(new ErrorResponse((int)error));
            }

            writer.Write(new MultiHeader(-1, true, -1));
        }

        lane.EndFrame(ref writer, change.Client);
    }
}
