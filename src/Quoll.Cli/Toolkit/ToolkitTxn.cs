using System.Globalization;
using System.Text;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Tools.Transactions;

namespace Quoll.Cli.Toolkit;

/// <summary>A logged transaction as Apache's <c>TxnLogToolkit</c> writes it.</summary>
internal static class ToolkitTxn
{
    public static string Write(ReadOnlySpan<byte> txn)
    {
        var (header, body, _, _) = DecodedTxn.Read(txn, wantsContents: _ => true);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{StatText.ShortDate(header.Time)} session 0x{header.ClientId:x} cxid 0x{header.Cxid:x} zxid 0x{header.Zxid:x} "
            + $"{NameOf(body.Type)} {Describe(body)}").TrimEnd('\n');
    }

    private static string NameOf(OpCode type) => type switch
    {
        OpCode.SetAcl => "setACL",
        _ when Enum.IsDefined(type) => char.ToLowerInvariant($"{type}"[0]) + $"{type}"[1..],
        _ => $"unknown {(int)type}",
    };

    private static string Describe(TxnOperation op) => op.Type switch
    {
        OpCode.Create or OpCode.Create2 => $"{Created(op)},{(op.IsEphemeral ? "true" : "false")},{op.ParentCVersion}",
        OpCode.CreateContainer => $"{Created(op)},{op.ParentCVersion}",
        OpCode.CreateTtl => $"{Created(op)},{op.ParentCVersion},{op.TtlMs}",
        OpCode.Delete or OpCode.DeleteContainer => op.Path,
        OpCode.SetData or OpCode.Reconfig => $"{op.Path},{DataOf(op)},{op.Version}",
        OpCode.SetAcl => $"{Quote(op.Path)},{Vector(op.Acl!.Select(entry => $"s{{{Entry(entry)}}}"))},{op.Version}",
        OpCode.Check => $"{op.Path},{op.Version}",
        OpCode.CreateSession => $"{op.SessionTimeoutMs}",
        OpCode.CloseSession when op.Ephemerals is { } paths =>
            Vector(paths.Select(path => Quote(Encoding.UTF8.GetString(path)))),
        OpCode.Error => $"{(int)op.Error}",
        OpCode.Multi => string.Join(';', op.Parts.Select(part => $"{NameOf(part.Type)}:{Describe(part)}")),
        _ => "",
    };

    // The ACL is Java's list of records, each of which ends its line.
    private static string Created(TxnOperation op) =>
        $"{op.Path},{DataOf(op)},[{string.Join(", ", op.Acl!.Select(entry => $"{Entry(entry)}\n"))}]";

    private static string DataOf(TxnOperation op) => new JuteBytes(op.Data).ToString();

    private static string Entry(AclRow entry) =>
        $"{(int)entry.Permissions},s{{{Quote(entry.Scheme ?? "")},{Quote(entry.Name ?? "")}}}";

    private static string Vector(IEnumerable<string> items) => $"v{{{string.Join(',', items)}}}";

    // A string in jute's text format.
    private static string Quote(string text)
    {
        var quoted = new StringBuilder("'");
        foreach (var each in text)
        {
            if (each is '\0' or '\n' or '\r' or ',' or '}' or '%')
                quoted.Append(CultureInfo.InvariantCulture, $"%{(int)each:X2}");
            else
                quoted.Append(each);
        }

        return quoted.ToString();
    }
}
