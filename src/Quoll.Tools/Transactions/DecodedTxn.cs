using Quoll.Core.Requests;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Tools.Transactions;

/// <summary>A logged transaction, decoded for display.</summary>
/// <param name="Header">Its zxid, time and session.</param>
/// <param name="Operation">Its body.</param>
/// <param name="Length">The length of header and body; the digest of the tree may follow.</param>
/// <param name="IsMalformed">The bytes end too early; the members that they lack have their default.</param>
internal readonly record struct DecodedTxn(TxnHeader Header, TxnOperation Operation, int Length, bool IsMalformed)
{
    /// <param name="txn">The logged bytes.</param>
    /// <param name="wantsContents">Selects by path the znodes whose data and ACL are copied.</param>
    public static DecodedTxn Read(ReadOnlySpan<byte> txn, Predicate<string> wantsContents)
    {
        var reader = new JuteReader(txn);
        var header = TxnHeader.Read(ref reader);
        var body = new BodyReader(wantsContents);
        var type = (OpCode)header.Type;
        var operation = type == OpCode.Multi ? body.ReadMulti(ref reader) : body.Read(type, ref reader);
        var length = reader.Malformed ? txn.Length : txn.Length - reader.Rest.Length;
        return new DecodedTxn(header, operation, length, reader.Malformed);
    }

    private readonly struct BodyReader(Predicate<string> wantsContents)
    {
        public TxnOperation ReadMulti(scoped ref JuteReader reader)
        {
            var parts = new List<TxnOperation>();
            foreach (var part in MultiTxn.Read(ref reader).Txns)
            {
                var body = new JuteReader(part.Body.Span);
                parts.Add(Read((OpCode)part.Type, ref body));
            }

            return new TxnOperation(OpCode.Multi) { Parts = parts };
        }

        public TxnOperation Read(OpCode type, scoped ref JuteReader reader)
        {
            switch (type)
            {
                case OpCode.Create or OpCode.Create2:
                    return ReadCreate(type, ref reader);
                case OpCode.CreateContainer:
                    var container = CreateContainerTxn.Read(ref reader);
                    return Created(type, container.Path, container.Data, container.Acl, container.ParentCVersion);
                case OpCode.CreateTtl:
                    var ttl = CreateTtlTxn.Read(ref reader);
                    return Created(type, ttl.Path, ttl.Data, ttl.Acl, ttl.ParentCVersion) with { TtlMs = ttl.Ttl };
                case OpCode.Delete or OpCode.DeleteContainer:
                    return At(type, DeleteTxn.Read(ref reader).Path);
                case OpCode.SetData or OpCode.Reconfig:
                    var set = SetDataTxn.Read(ref reader);
                    return WithData(At(type, set.Path), set.Data) with { Version = set.Version };
                case OpCode.SetAcl:
                    var acl = SetAclTxn.Read(ref reader);
                    return WithAcl(At(type, acl.Path), acl.Acl) with { Version = acl.Version };
                case OpCode.Check:
                    var check = CheckVersionTxn.Read(ref reader);
                    return At(type, check.Path) with { Version = check.Version };
                case OpCode.CreateSession:
                    return new TxnOperation(type) { SessionTimeoutMs = CreateSessionTxn.Read(ref reader).Timeout };
                case OpCode.CloseSession:
                    return new TxnOperation(type) { Ephemerals = ReadEphemerals(ref reader) };
                case OpCode.Error:
                    return new TxnOperation(type) { Error = (ErrorCode)ErrorTxn.Read(ref reader).Error };
                default:
                    return new TxnOperation(type);
            }
        }

        private static TxnOperation At(OpCode type, JuteBytes path) => new(type) { Path = path.ToString() };

        private static List<byte[]>? ReadEphemerals(scoped ref JuteReader reader)
        {
            if (!TxnApplier.ListsEphemerals(reader))
                return null;
            var paths = new List<byte[]>();
            foreach (var path in CloseSessionTxn.Read(ref reader).PathsToDelete)
                paths.Add(path.Span.ToArray());
            return reader.Malformed ? null : paths;
        }

        private TxnOperation ReadCreate(OpCode type, scoped ref JuteReader reader)
        {
            var start = reader;
            var create = CreateTxn.Read(ref reader);
            if (!reader.Malformed)
            {
                var created = Created(type, create.Path, create.Data, create.Acl, create.ParentCVersion);
                return created with { IsEphemeral = create.Ephemeral };
            }

            reader = start;
            var old = CreateTxnV0.Read(ref reader);
            return Created(type, old.Path, old.Data, old.Acl, -1) with { IsEphemeral = old.Ephemeral };
        }

        private TxnOperation Created(OpCode type, JuteBytes path, JuteBytes data, JuteVector<Acl> acl, int cversion) =>
            WithAcl(WithData(At(type, path), data), acl) with { ParentCVersion = cversion };

        private TxnOperation WithData(TxnOperation operation, JuteBytes data) => operation with
        {
            DataLength = data.Length,
            Data = wantsContents(operation.Path) ? data.Span.ToArray() : null,
            IsDataNull = data.IsNull,
        };

        private TxnOperation WithAcl(TxnOperation operation, JuteVector<Acl> acl) =>
            wantsContents(operation.Path) ? operation with { Acl = AclList.Decode(acl) } : operation;
    }
}
