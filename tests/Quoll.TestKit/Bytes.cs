using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Quoll.TestKit;

/// <summary>Builds the bytes of a record. Written apart from the server's codec, so that the two cannot share a mistake.</summary>
internal sealed class Bytes
{
    private readonly ArrayBufferWriter<byte> _bytes = new();

    public Bytes Int(int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(_bytes.GetSpan(4), value);
        _bytes.Advance(4);
        return this;
    }

    public Bytes Long(long value) => Int((int)(value >> 32)).Int((int)value);

    public Bytes Bool(bool value) => Byte(value ? (byte)1 : (byte)0);

    public Bytes Byte(byte value) => Raw([value]);

    public Bytes Raw(ReadOnlySpan<byte> value)
    {
        _bytes.Write(value);
        return this;
    }

    public Bytes Buffer(byte[]? value) => value is null ? Int(-1) : Int(value.Length).Raw(value);

    public Bytes String(string? value) => Buffer(value is null ? null : Encoding.UTF8.GetBytes(value));

    public Bytes Strings(params string[] values)
    {
        Int(values.Length);
        foreach (var value in values)
            String(value);
        return this;
    }

    public Bytes Acl(params AclLine[] lines)
    {
        Int(lines.Length);
        foreach (var line in lines)
            Int(line.Permissions).String(line.Scheme).String(line.Id);
        return this;
    }

    public byte[] ToArray() => _bytes.WrittenSpan.ToArray();

    /// <summary>The bytes, preceded by their length.</summary>
    public byte[] ToFrame() => new Bytes().Buffer(ToArray()).ToArray();
}

/// <summary>An entry of an access control list.</summary>
internal sealed record AclLine(int Permissions, string? Scheme, string? Id)
{
    public static readonly AclLine Open = new(31, "world", "anyone");
}

/// <summary>A znode's stat as clients receive it.</summary>
internal sealed record StatSeen(
    long Czxid, long Mzxid, long Ctime, long Mtime, int Version, int Cversion, int Aversion, long Owner, int DataLength,
    int Children, long Pzxid);

/// <summary>Reads the fields of a record.</summary>
/// <param name="bytes">The record.</param>
/// <param name="tolerant">If true, reading past the end does not throw: that read and all later ones return 0.</param>
internal sealed class BytesReader(byte[] bytes, bool tolerant = false)
{
    private int _at;

    public bool Malformed { get; private set; }

    public int Left => bytes.Length - _at;

    public ReadOnlySpan<byte> Rest => bytes.AsSpan(_at);

    public ReadOnlySpan<byte> Raw(int count)
    {
        Malformed |= count < 0 || count > Left;
        if (Malformed)
            return tolerant ? [] : throw new InvalidDataException($"a field has {count} bytes, but {Left} are left");
        _at += count;
        return bytes.AsSpan(_at - count, count);
    }

    public int Int() => BinaryPrimitives.TryReadInt32BigEndian(Raw(4), out var value) ? value : 0;

    public long Long() => BinaryPrimitives.TryReadInt64BigEndian(Raw(8), out var value) ? value : 0;

    public byte Byte() => Raw(1) is [var value] ? value : (byte)0;

    public bool Bool() => Byte() != 0;

    public byte[]? Buffer() => Int() is var length and not -1 ? Raw(length).ToArray() : null;

    public string String() => Encoding.UTF8.GetString(Buffer() ?? []);

    public string[] Strings() => [.. Enumerable.Range(0, Int()).Select(_ => String())];

    public AclLine[] Acl() => [.. Enumerable.Range(0, Int()).Select(_ => new AclLine(Int(), String(), String()))];

    public StatSeen Stat() => new(Long(), Long(), Long(), Long(), Int(), Int(), Int(), Long(), Int(), Int(), Long());
}
