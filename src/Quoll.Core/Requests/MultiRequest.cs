using Quoll.Core.Clients;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>Reads the list of a multi as Apache's <c>MultiOperationRecord</c> does, quirks included.</summary>
internal static class MultiRequest
{
    /// <summary>True if the list is whole and every operation is a change; counts them.</summary>
    public static bool TryCheck(ReadOnlySpan<byte> body, bool withExtensions, out int count)
    {
        count = 0;
        var reader = new JuteReader(body);
        for (var header = MultiHeader.Read(ref reader); !header.Done; header = MultiHeader.Read(ref reader))
        {
            var op = (OpCode)header.Type;
            var isChange = IsChange(op) || (withExtensions && IsExtendedChange(op));
            if (reader.Malformed || !isChange || !TrySkipChange(op, ref reader))
                return false;
            count++;
        }

        return !reader.Malformed;
    }

    /// <summary>True if the list is whole, and its operations are all changes or all reads.</summary>
    public static bool IsWhole(ReadOnlySpan<byte> body, bool withExtensions)
    {
        var reader = new JuteReader(body);
        var changes = 0;
        var reads = 0;
        for (var header = MultiHeader.Read(ref reader); !header.Done && !reader.Malformed; header = MultiHeader.Read(ref reader))
        {
            var op = (OpCode)header.Type;
            if (IsRead(op, withExtensions))
            {
                reads++;
                Skip(op, ref reader);
            }
            else if (IsChange(op) && TrySkipChange(op, ref reader))
            {
                changes++;
            }
            else
            {
                return false;
            }
        }

        return !reader.Malformed && (changes == 0 || reads == 0);
    }

    /// <summary>True for an operation that a multi of reads may have.</summary>
    public static bool IsRead(OpCode op, bool withExtensions) => op switch
    {
        OpCode.GetData or OpCode.GetChildren => true,
        OpCode.Exists or OpCode.GetChildren2 or OpCode.FilteredList => withExtensions,
        _ => false,
    };

    /// <summary>True for one of ClickHouse's changes, alone or in a multi.</summary>
    public static bool UsesExtensions(OpCode op, ReadOnlySpan<byte> body) =>
        op == OpCode.Multi ? HiddenOps(body)?.Any(IsExtendedChange) == true : IsExtendedChange(op);

    /// <summary>
    /// Returns, at their places, the operations that the transaction will not show: create2, whose answer has a stat,
    /// and ClickHouse's. Null if there are none.
    /// </summary>
    public static OpCode[]? HiddenOps(ReadOnlySpan<byte> body)
    {
        OpCode[]? asked = null;
        var reader = new JuteReader(body);
        for (var part = 0; MultiHeader.Read(ref reader) is { Done: false } header && !reader.Malformed; part++)
        {
            var op = (OpCode)header.Type;
            if (op == OpCode.Create2 || IsExtendedChange(op))
            {
                if (asked is null)
                {
                    // A malformed list becomes a single error without parts.
                    if (!TryCheck(body, withExtensions: true, out var count))
                        return null;
                    asked = new OpCode[count];
                }

                asked[part] = op;
            }

            Skip(op, ref reader);
        }

        return asked;
    }

    /// <summary>
    /// False if more results of the same operation follow: a recursive removal is logged as deletes, and then a check.
    /// </summary>
    public static bool EndsPart(OpCode[]? hiddenOps, int part, in TxnResult result) =>
        result.Type != OpCode.Delete || hiddenOps?.ElementAtOrDefault(part) != OpCode.RemoveRecursive;

    /// <summary>
    /// Returns what the audit log contains as the kind of znode that each part creates. Apache's server knows it by the requested path, so
    /// it has none for sequential znodes, and it does not look at znodes with a time to live.
    /// </summary>
    public static CreateMode?[] ModesOf(ReadOnlySpan<byte> body)
    {
        var modes = new List<CreateMode?>();
        var reader = new JuteReader(body);
        for (var header = MultiHeader.Read(ref reader); !header.Done && !reader.Malformed; header = MultiHeader.Read(ref reader))
        {
            var part = reader;
            CreateMode? mode = HasCreateRequest((OpCode)header.Type)
                ? (CreateMode)CreateRequest.Read(ref part).Flags
                : null;
            modes.Add(mode is CreateMode.PersistentSequential or CreateMode.EphemeralSequential ? null : mode);
            Skip((OpCode)header.Type, ref reader);
        }

        return [.. modes];
    }

    /// <summary>
    /// Returns the operation that a part amounts to: a create with a container's flags creates a container, and a createTTL without a TTL's
    /// flags is a plain create. Moves past the part's body.
    /// </summary>
    public static OpCode ReadEffectiveOp(OpCode op, scoped ref JuteReader reader)
    {
        if (op is OpCode.Create or OpCode.Create2)
            return CreateRequest.Read(ref reader).Flags == (int)CreateMode.Container ? OpCode.CreateContainer : op;
        if (op != OpCode.CreateTtl)
        {
            Skip(op, ref reader);
            return op;
        }

        var flags = (CreateMode)CreateTtlRequest.Read(ref reader).Flags;
        return flags is CreateMode.PersistentTtl or CreateMode.PersistentSequentialTtl ? op
            : flags == CreateMode.Container ? OpCode.CreateContainer : OpCode.Create;
    }

    /// <summary>Moves past a part's body.</summary>
    public static void Skip(OpCode op, scoped ref JuteReader reader)
    {
        switch (op)
        {
            case OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateIfNotExists:
                _ = CreateRequest.Read(ref reader);
                break;
            case OpCode.CreateTtl:
                _ = CreateTtlRequest.Read(ref reader);
                break;
            case OpCode.Delete:
                _ = DeleteRequest.Read(ref reader);
                break;
            case OpCode.SetData:
                _ = SetDataRequest.Read(ref reader);
                break;
            case OpCode.Check or OpCode.CheckNotExists:
                _ = CheckVersionRequest.Read(ref reader);
                break;
            case OpCode.RemoveRecursive:
                _ = RemoveRecursiveRequest.Read(ref reader);
                break;
            case OpCode.GetData or OpCode.GetChildren or OpCode.Exists or OpCode.GetChildren2 or OpCode.FilteredList:
                _ = ReadRequest.Read(ref reader);
                _ = FilteredLists.ReadFilter(op, ref reader);
                break;
            default:
                reader.Fail();
                break;
        }
    }

    private static bool IsChange(OpCode op) => op is OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl
        or OpCode.Delete or OpCode.SetData or OpCode.Check;

    private static bool IsExtendedChange(OpCode op) => Operations.IsExtension(op) && Operations.IsChange(op);

    private static bool HasCreateRequest(OpCode op) =>
        op is OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateIfNotExists;

    // In a multi, a missing path, a missing ACL or bad flags make the whole request malformed. Elsewhere they have errors of their own.
    private static bool TrySkipChange(OpCode op, scoped ref JuteReader reader)
    {
        // Every operation begins with its path.
        var start = reader;
        if (start.ReadBytes().IsNull)
            return false;
        if (!HasCreateRequest(op))
        {
            Skip(op, ref reader);
            return true;
        }

        var create = CreateRequest.Read(ref reader);
        return !create.Acl.IsNull && create.Flags is >= 0 and <= (int)CreateMode.Container;
    }
}
