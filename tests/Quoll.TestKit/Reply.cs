using Quoll.Protocol;

namespace Quoll.TestKit;

/// <summary>A reply or an event that a client received.</summary>
internal sealed record Reply(int Xid, long Zxid, ErrorCode Error, byte[] Body)
{
    public const int EventXid = -1;
    public const int PingXid = -2;

    public static Reply Parse(byte[] frame)
    {
        var reader = new BytesReader(frame);
        return new Reply(reader.Int(), reader.Long(), (ErrorCode)reader.Int(), reader.Rest.ToArray());
    }

    public BytesReader Read() => new(Body);
}
