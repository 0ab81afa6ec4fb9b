using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>Records for the audit log the changes that Apache's server records. Exists only if the log is on.</summary>
/// <param name="records">Receives the records.</param>
/// <param name="scope">The clients whose changes are recorded.</param>
internal sealed class AuditTrail(List<AuditRecord> records, AuditScope scope)
{
    /// <summary>
    /// Copies what the record needs, because the request's bytes are gone when it is answered. Returns null for operations that are not
    /// recorded, and for malformed requests.
    /// </summary>
    public AuditedRequest? Describe(in ClientRequest request)
    {
        if (scope != AuditScope.All && !Array.Exists(request.Identities, each => each.Scheme == AccessControl.Super))
            return null;
        var reader = new JuteReader(request.Body);
        var record = new AuditRecord(Operations.ShownAs(request.Op), request.Client.SessionId)
        {
            Address = request.Client.Address,
            Identities = request.Identities,
        };
        CreateMode?[] parts = [];
        switch (request.Op)
        {
            case OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl:
            case OpCode.CreateIfNotExists:
                var create = CreateRequest.Read(ref reader);
                record = record with { Path = create.Path.ToArray(), Mode = (CreateMode)create.Flags };
                break;
            case OpCode.Delete or OpCode.SetData or OpCode.RemoveRecursive:
                record = record with { Path = reader.ReadBytes().ToArray() };
                break;
            case OpCode.SetAcl:
                var set = SetAclRequest.Read(ref reader);
                record = record with { Path = set.Path.ToArray(), Acl = set.Acl.IsNull ? null : set.Acl.Encoded.ToArray() };
                break;
            case OpCode.Multi:
                parts = MultiRequest.ModesOf(request.Body);
                break;
            case OpCode.Reconfig:
                break;
            default:
                return null;
        }

        return reader.Malformed ? null : new AuditedRequest(record, parts);
    }

    /// <summary>A request of this server's client has become a transaction, which is applied now.</summary>
    public void OnApplied(AuditedRequest request, OpCode[]? hiddenOps, TxnApplier applied, ReadOnlySpan<byte> txn)
    {
        if (applied.Error != ErrorCode.Ok)
        {
            records.Add(request.Record with { Error = applied.Error });
            return;
        }

        var isMulti = request.Record.Op == OpCode.Multi;
        var next = 0;
        foreach (var result in applied.Results)
        {
            var part = MultiRequest.EndsPart(hiddenOps, next, result) ? next++ : next;
            if (result.Type == OpCode.Check)
                continue;
            records.Add(request.Record with
            {
                Op = result.Type,
                Path = txn.Slice(result.PathOffset, result.PathLength).ToArray(),

                // The transaction may be another multi, with more parts: a client that moved here may have sent one with the same xid
                // elsewhere.
                Mode = !isMulti ? request.Record.Mode : part < request.PartModes.Length ? request.PartModes[part] : null,
            });
        }
    }

    /// <summary>Returns the record of a failed login. A stranger chooses its texts, so they are cut.</summary>
    public static AuditRecord FailedLogin(long session, string? address, ProvedIdentity[] identities, LoginFault fault)
    {
        return new AuditRecord(OpCode.Auth, session)
        {
            Address = address,
            Identities = identities,
            Login = fault with { Scheme = Cut(fault.Scheme), User = fault.User is { } user ? Cut(user) : null },
            Error = ErrorCode.AuthFailed,
        };

        static string Cut(string text) => text.Length > 100 ? text[..100] : text;
    }

    /// <summary>Returns the record of a permitted command, which changes no znode and may still fail.</summary>
    public static AuditRecord Invoked(string command, long session, string address, ProvedIdentity[] identities) =>
        new(OpCode.Maintain, session) { Command = command, Address = address, Identities = identities };

    /// <summary>This server has refused a change that the leader never received.</summary>
    public void OnRefused(in ClientRequest request, ErrorCode error)
    {
        if (Describe(request) is { } described)
            records.Add(described.Record with { Error = error });
    }

    /// <summary>Records the ephemeral znodes that have ended with their session. Every server does this.</summary>
    public void OnEphemeralsEnded(long session, ZnodeChanges changes)
    {
        if (scope != AuditScope.All)
            return;
        foreach (var (place, error) in changes.EndedEphemerals)
        {
            var path = changes.PathAt(place).ToArray();
            records.Add(new AuditRecord(OpCode.CloseSession, session) { Path = path, Error = error });
        }
    }
}
