using System.Runtime.CompilerServices;
using Quoll.Protocol;

namespace Quoll.Core.Clients;

/// <summary>The way in which a server handles an operation.</summary>
internal enum OperationKind
{
    /// <summary>Clients may not send the operation, at least not as a request of its own.</summary>
    Refused,

    /// <summary>This server answers the operation.</summary>
    Read,

    /// <summary>The operation becomes a transaction.</summary>
    Change,
}

/// <summary>All operations, with their properties.</summary>
internal static class Operations
{
    private const int Lowest = (int)OpCode.CloseSession;
    private const int Highest = (int)OpCode.Maintain;
    private static readonly (OperationKind Kind, string Name)[] All =
        new (OperationKind, string)[Highest - Lowest + 1];

    static Operations()
    {
        Array.Fill(All, (OperationKind.Refused, "NA"));
        Add(OperationKind.Refused, (OpCode.CreateSession, "SESS"), (OpCode.Check, "CHEC"));
        Add(
            OperationKind.Read, (OpCode.Exists, "EXIS"), (OpCode.GetData, "GETD"), (OpCode.GetAcl, "GETA"), (OpCode.GetChildren, "GETC"),
            (OpCode.GetChildren2, "GETC"), (OpCode.Sync, "SYNC"), (OpCode.Ping, "PING"), (OpCode.MultiRead, "MLTR"),
            (OpCode.SetWatches, "SETW"), (OpCode.SetWatches2, "STW2"), (OpCode.AddWatch, "ADDW"), (OpCode.CheckWatches, "CHKW"),
            (OpCode.RemoveWatches, "REMW"), (OpCode.GetEphemerals, "GETE"), (OpCode.GetAllChildrenNumber, "GETACN"),
            (OpCode.WhoAmI, "HOMI"), (OpCode.Maintain, "MAIN"));
        Add(
            OperationKind.Change, (OpCode.Create, "CREA"), (OpCode.Create2, "CREA"), (OpCode.CreateContainer, "CREA"),
            (OpCode.CreateTtl, "CREA"), (OpCode.Delete, "DELE"), (OpCode.SetData, "SETD"), (OpCode.SetAcl, "SETA"), (OpCode.Multi, "MULT"),
            (OpCode.Reconfig, "RECO"), (OpCode.CloseSession, "CLOS"));
        Add(OperationKind.Read, (OpCode.FilteredList, "GETC"));
        Add(
            OperationKind.Change, (OpCode.CheckNotExists, "CHEC"), (OpCode.CreateIfNotExists, "CREA"),
            (OpCode.RemoveRecursive, "DELE"));

        static void Add(OperationKind kind, params ReadOnlySpan<(OpCode Op, string Name)> operations)
        {
            foreach (var (op, name) in operations)
                All[(int)op - Lowest] = (kind, name);
        }
    }

    public static OperationKind KindOf(OpCode op) => Find(op).Kind;

    public static bool IsChange(OpCode op) => Find(op).Kind == OperationKind.Change;

    /// <summary>True for the operations that ClickHouse has added to the protocol.</summary>
    public static bool IsExtension(OpCode op) => op is >= OpCode.FilteredList and <= OpCode.RemoveRecursive;

    /// <summary>The operation of ZooKeeper under which metrics and the audit log show this one.</summary>
    public static OpCode ShownAs(OpCode op) => op switch
    {
        OpCode.FilteredList => OpCode.GetChildren2,
        OpCode.CheckNotExists => OpCode.Multi,
        OpCode.CreateIfNotExists => OpCode.Create,
        OpCode.RemoveRecursive => OpCode.Delete,
        _ => op,
    };

    /// <summary>The short name that <c>cons</c> prints.</summary>
    public static string NameOf(OpCode op) => Find(op).Name;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static (OperationKind Kind, string Name) Find(OpCode op) =>
        (uint)((int)op - Lowest) < (uint)All.Length ? All[(int)op - Lowest] : (OperationKind.Refused, "NA");
}
