using System.Buffers;
using System.Text;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Tests.Storage;

/// <summary>Creates transactions as a log has them, without a digest. The time of each is 1000 ms times its zxid.</summary>
internal static class Txns
{
    public static readonly AclRow[] Open = [new(Permissions.All, "world", "anyone")];

    public delegate void Body(ref JuteWriter writer);

    public static byte[] Of(long zxid, OpCode type, Body body, long session = 0) =>
        Of(zxid, type, new Bytes().Raw(Encode(body)), session);

    /// <summary>Returns the bytes that the server's own codec writes.</summary>
    public static byte[] Encode(Body body)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new JuteWriter(output);
        body(ref writer);
        writer.Commit();
        return output.WrittenSpan.ToArray();
    }

    public static byte[] Create(long zxid, string path, int parentCVersion, AclRow[]? acl = null, long owner = 0) =>
        Of(zxid, OpCode.Create, (ref writer) => CreateBody(ref writer, path, parentCVersion, acl ?? Open, owner != 0), owner);

    /// <summary>A create in the format before 3.4.</summary>
    public static byte[] CreateV0(long zxid, string path) => Of(zxid, OpCode.Create, (ref writer) =>
        writer.Write(new CreateTxnV0(Bytes(path), Bytes("old"), new AclList(Open).Vector, false)));

    public static byte[] Create2(long zxid, string path, int parentCVersion) =>
        Of(zxid, OpCode.Create2, (ref writer) => CreateBody(ref writer, path, parentCVersion, Open, ephemeral: false));

    public static byte[] CreateContainer(long zxid, string path, int parentCVersion) => Of(zxid, OpCode.CreateContainer, (ref writer) =>
        writer.Write(new CreateContainerTxn(Bytes(path), Bytes("c"), new AclList(Open).Vector, parentCVersion)));

    public static byte[] CreateTtl(long zxid, string path, int parentCVersion) => Of(zxid, OpCode.CreateTtl, (ref writer) =>
        writer.Write(new CreateTtlTxn(Bytes(path), Bytes("t"), new AclList(Open).Vector, parentCVersion, 5000)));

    public static byte[] Delete(long zxid, string path) =>
        Of(zxid, OpCode.Delete, (ref writer) => writer.Write(new DeleteTxn(Bytes(path))));

    public static byte[] SetData(long zxid, string path, string data, int version) =>
        Of(zxid, OpCode.SetData, (ref writer) => writer.Write(new SetDataTxn(Bytes(path), Bytes(data), version)));

    public static byte[] SetAcl(long zxid, string path, AclRow[] acl, int version) =>
        Of(zxid, OpCode.SetAcl, (ref writer) => writer.Write(new SetAclTxn(Bytes(path), new AclList(acl).Vector, version)));

    public static byte[] Check(long zxid, string path, int version) =>
        Of(zxid, OpCode.Check, (ref writer) => writer.Write(new CheckVersionTxn(Bytes(path), version)));

    public static byte[] Error(long zxid, ErrorCode error) =>
        Of(zxid, OpCode.Error, (ref writer) => writer.Write(new ErrorTxn((int)error)));

    public static byte[] CreateSession(long zxid, long session, int timeout = 10_000) =>
        Of(zxid, OpCode.CreateSession, (ref writer) => writer.Write(new CreateSessionTxn(timeout)), session);

    public static byte[] CloseSession(long zxid, long session, params string[] paths) =>
        Of(zxid, OpCode.CloseSession, new Bytes().Strings(paths), session);

    /// <summary>A multi of other transactions. Of their headers, only the type is kept.</summary>
    public static byte[] Multi(long zxid, params byte[][] parts) => Of(zxid, OpCode.Multi, parts.Aggregate(
        new Bytes().Int(parts.Length), (body, part) => body.Raw(part.AsSpan(28, 4)).Buffer(part[32..])));

    public static byte[] WithDigest(byte[] txn, ulong digest, int version = TreeDigest.Version) =>
        new Bytes().Raw(txn).Int(version).Long((long)digest).ToArray();

    public static Zxid ZxidOf(byte[] txn) => new(new BytesReader(txn[12..20]).Long());

    private static byte[] Of(long zxid, OpCode type, Bytes body, long session = 0) =>
        new Bytes().Long(session).Int(0).Long(zxid).Long(zxid * 1000).Int((int)type).Raw(body.ToArray()).ToArray();

    private static void CreateBody(ref JuteWriter writer, string path, int parentCVersion, AclRow[] acl, bool ephemeral) =>
        writer.Write(new CreateTxn(Bytes(path), Bytes("data"), new AclList(acl).Vector, ephemeral, parentCVersion));

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
