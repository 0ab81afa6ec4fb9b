using Quoll.Core;
using Quoll.Hosting.Clients;
using Quoll.Server.Tls;

namespace Quoll.Server.Epoll;

/// <summary>
/// Encrypts and sends a client's replies. They stay in their queue until the socket has taken their records, so the
/// rules for slow readers are those of plain connections. Refused records count in the budget for replies, too.
/// </summary>
internal sealed class RecordSender(PolledSocket socket, MemoryTls tls, RecordBuffers buffers, ReplyMemory memory)
{
    private readonly ReplyQueue _refused = new(memory);
    private int _encrypted;   // bytes of the replies

    /// <inheritdoc cref="IReplyOutput.Write"/>
    public WriteResult Write(ReplyQueue replies, int share)
    {
        while (share > 0 && replies.Length > 0)
        {
            var plain = replies.Peek(Math.Min(share, memory.Window));
            var result = Send(_refused.Length > 0
                ? _refused.Peek(int.MaxValue)
                : tls.Encrypt(plain, buffers.RecordLengthFor(plain.Length), out _encrypted));
            if (result != WriteResult.All)
                return result;
            replies.Remove(_encrypted);
            share = _encrypted < plain.Length ? 0 : share - _encrypted;
        }

        return replies.Length == 0 ? WriteResult.All : WriteResult.Blocked;
    }

    /// <summary>Drops the refused records. Nothing can follow those, so the connection is then reset.</summary>
    public void End()
    {
        if (_refused.Length > 0)
            socket.Abort();
        _refused.Clear();
    }

    private WriteResult Send(ReadOnlySpan<byte> records)
    {
        var sent = records.IsEmpty ? PolledSocket.Failed : socket.Send(records);
        if (sent == PolledSocket.Failed)
            return WriteResult.Failed;
        sent = Math.Max(sent, 0);
        if (_refused.Length > 0)
        {
            _refused.Remove(sent);
        }
        else if (sent < records.Length)
        {
            var rest = new SharedBytes(records[sent..].ToArray());
            _refused.Add(new ReplyPart(rest.Memory, rest));
        }

        return _refused.Length == 0 ? WriteResult.All : WriteResult.Blocked;
    }
}
