using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Tools.Transactions;

/// <summary>A change of one znode or session, from the log.</summary>
internal sealed record LoggedChange(TxnHeader Header, string Kind, string? Path, string Detail)
{
    /// <summary>The znode's new data; null if the change has none, or if the reader has not asked for it.</summary>
    public byte[]? Data { get; init; }

    /// <summary>The client has sent null, so <see cref="Data"/> is empty.</summary>
    public bool IsDataNull { get; init; }

    /// <summary>The znode's new ACL; null if the change has none, or if the reader has not asked for it.</summary>
    public AclRow[]? Acl { get; init; }

    /// <summary>The owner that a created znode has in the tree; 0 if the reader has not asked for it.</summary>
    public long Owner { get; init; }

    /// <summary>True if the change is one of this znode or below it. An empty path stands for all changes.</summary>
    public bool IsBelow(string path) =>
        path.Length == 0 || Path == path || (Path?.StartsWith(path, StringComparison.Ordinal) == true && Path[path.Length] == '/');

    /// <summary>Returns the changes of a transaction, with the data and ACLs of the znodes in <paramref name="whole"/>.</summary>
    public static List<LoggedChange> In(ReadOnlySpan<byte> txn, IReadOnlySet<string>? whole = null)
    {
        var body = new JuteReader(txn);
        var header = TxnHeader.Read(ref body);
        var found = new List<LoggedChange>();
        if ((OpCode)header.Type != OpCode.Multi)
        {
            Add(found, header, (OpCode)header.Type, ref body, whole);
            return found;
        }

        foreach (var part in MultiTxn.Read(ref body).Txns)
        {
            var reader = new JuteReader(part.Body.Span);
            Add(found, header, (OpCode)part.Type, ref reader, whole);
        }

        return found;
    }

    // Refused requests and checks change nothing.
    private static void Add(
        List<LoggedChange> found, TxnHeader header, OpCode type, scoped ref JuteReader body, IReadOnlySet<string>? whole)
    {
        switch (type)
        {
            // All kinds of creates begin with the path, the data and the ACL.
            case OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl:
                var start = body;
                var create = CreateTxnV0.Read(ref body);
                found.Add(Of("create", create.Path, $"{create.Data.Length} bytes"));
                if (IsWhole())
                {
                    var owner = OwnerOf(type, start, create.Ephemeral ? header.ClientId : 0);
                    found[^1] = WithData(create.Data) with { Acl = AclList.Decode(create.Acl), Owner = owner };
                }

                break;
            case OpCode.Delete or OpCode.DeleteContainer:
                found.Add(Of("delete", DeleteTxn.Read(ref body).Path, ""));
                break;
            case OpCode.SetData or OpCode.Reconfig:
                var set = SetDataTxn.Read(ref body);
                found.Add(Of("set", set.Path, $"version {set.Version}, {set.Data.Length} bytes"));
                if (IsWhole())
                    found[^1] = WithData(set.Data);
                break;
            case OpCode.SetAcl:
                var acl = SetAclTxn.Read(ref body);
                found.Add(Of("acl", acl.Path, $"ACL version {acl.Version}"));
                if (IsWhole())
                    found[^1] = found[^1] with { Acl = AclList.Decode(acl.Acl) };
                break;
            case OpCode.CreateSession:
                found.Add(new LoggedChange(header, "session begins", null, $"timeout {CreateSessionTxn.Read(ref body).Timeout} ms"));
                break;
            case OpCode.CloseSession:
                found.Add(new LoggedChange(header, "session ends", null, ""));

                // The ephemerals of a session have no transactions of their own. Some servers are configured not to log their paths.
                var close = CloseSessionTxn.Read(ref body);
                if (body.Malformed)
                    break;
                foreach (var gone in close.PathsToDelete)
                    found.Add(Of("delete", gone, "with its session"));
                break;
        }

        LoggedChange Of(string kind, JuteBytes path, string detail) => new(header, kind, path.ToString(), detail);

        LoggedChange WithData(JuteBytes data) => found[^1] with { Data = data.Span.ToArray(), IsDataNull = data.IsNull };

        bool IsWhole() => whole?.Contains(found[^1].Path!) == true;
    }

    private static long OwnerOf(OpCode type, JuteReader create, long session) => type switch
    {
        OpCode.CreateContainer => EphemeralOwner.Container,
        OpCode.CreateTtl => EphemeralOwner.OfTtl(CreateTtlTxn.Read(ref create).Ttl),
        _ => session,
    };
}
