using System.Buffers;
using System.Text;
using System.Text.Json;
using Quoll.Admin.Shapes;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Admin.Api;

/// <summary>Sends the lines of a feed in pieces, so that a long line is never in memory as a whole.</summary>
/// <param name="admit">Throws if the reader may receive no more. It is called only between two lines.</param>
/// <param name="send">Sends bytes, and waits while the reader is slow.</param>
internal sealed class FeedWriter(Func<Task> admit, Func<ReadOnlyMemory<byte>, Task> send)
{
    private const int PieceBytes = 32 * 1024;

    private ArrayBufferWriter<byte> _piece = new();
    private long _withheld;

    /// <summary>Adds a transaction. A null change is withheld; if all are, they count in the next line.</summary>
    public async ValueTask AddAsync(TxnHeader header, IEnumerable<FeedChange?> changes)
    {
        var shown = 0;
        foreach (var change in changes)
        {
            if (change is null)
            {
                _withheld++;
                continue;
            }

            if (shown++ == 0)
                await BeginAsync(header);
            else
                _piece.Write(","u8);
            _piece.Write(JsonSerializer.SerializeToUtf8Bytes(change, FeedJson.Default.FeedChange));
            if (_piece.WrittenCount >= PieceBytes)
                await FlushAsync();
        }

        if (shown == 0)
            return;
        _piece.Write(Encoding.ASCII.GetBytes(_withheld == 0 ? "]}\n" : $"],\"withheld\":{_withheld}}}\n"));
        _withheld = 0;
    }

    /// <summary>Sends a line that has no changes.</summary>
    public Task SendAsync(FeedLine line)
    {
        _piece.Write(Serialize(line with { Withheld = _withheld }));
        _piece.Write("\n"u8);
        _withheld = 0;
        return FlushAsync();
    }

    public async Task FlushAsync()
    {
        if (_piece.WrittenCount == 0)
            return;
        var bytes = _piece.WrittenMemory;
        _piece = new ArrayBufferWriter<byte>();
        await send(bytes);
    }

    private static byte[] Serialize(FeedLine line) =>
        JsonSerializer.SerializeToUtf8Bytes(line, FeedJson.Default.FeedLine);

    private async ValueTask BeginAsync(TxnHeader header)
    {
        // Between two lines, the piece is empty only at the start of a batch.
        if (_piece.WrittenCount == 0)
            await admit();
        var head = Serialize(new FeedLine(FeedLine.Transaction, $"{new Zxid(header.Zxid)}")
        {
            At = header.Time,
            Session = $"0x{header.ClientId:x}",
        });
        _piece.Write(head.AsSpan(..^1));   // without the closing brace
        _piece.Write(",\"changes\":["u8);
    }
}
