using System.Globalization;
using Quoll.Protocol;
using Quoll.Tools.Transactions;

namespace Quoll.Cli;

/// <summary>A logged transaction as a line.</summary>
/// <param name="Zxid">The transaction's number.</param>
/// <param name="Time">The leader's clock, in milliseconds since 1970.</param>
/// <param name="Session">The session that requested it.</param>
/// <param name="What">The operation, its path and the size of the data.</param>
internal readonly record struct TxnText(long Zxid, long Time, long Session, string What)
{
    public static TxnText Of(DecodedTxn txn)
    {
        var what = Describe(txn.Operation) + (txn.IsMalformed ? ", in a log record which is malformed" : "");
        return new TxnText(txn.Header.Zxid, txn.Header.Time, txn.Header.ClientId, what);
    }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"0x{Zxid:x} {StatText.Utc(Time)} session 0x{Session:x} {What}");

    private static string Describe(TxnOperation op) => op.Type switch
    {
        OpCode.Create or OpCode.Create2 =>
            $"create{(op.IsEphemeral ? " ephemeral" : "")} {op.Path} ({op.DataLength} bytes)",
        OpCode.CreateContainer => $"create container {op.Path} ({op.DataLength} bytes)",
        OpCode.CreateTtl => $"create with a time to live of {op.TtlMs} ms {op.Path} ({op.DataLength} bytes)",
        OpCode.Delete or OpCode.DeleteContainer => $"delete {op.Path}",
        OpCode.SetData or OpCode.Reconfig => $"set {op.Path} ({op.DataLength} bytes, version {op.Version})",
        OpCode.SetAcl => $"set the ACL of {op.Path} (version {op.Version})",
        OpCode.Check => $"check {op.Path}",
        OpCode.CreateSession => $"begin a session of {op.SessionTimeoutMs} ms",
        OpCode.CloseSession => "end the session",
        OpCode.Error => $"refused: {op.Error}",
        OpCode.Multi => $"all of: {string.Join("; ", op.Parts.Select(Describe))}",
        _ => $"a transaction of unknown type {(int)op.Type}",
    };
}
