using System.Buffers;
using Quoll.Core.Requests;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core;

public enum ClientEffectKind
{
    /// <summary>Send bytes: whole frames, each with its length.</summary>
    Send,

    /// <summary>Close the connection after all earlier bytes have been sent.</summary>
    Close,
}

/// <summary>An effect for one connection; its bytes are a range of the lane's.</summary>
public readonly record struct ClientEffect(ClientEffectKind Kind, Client Client, int Offset, int Length);

/// <summary>Replies, events and closes, in the order in which each connection must see them.</summary>
public sealed class ClientLane
{
    /// <summary>Once a step has produced this many bytes, all that can wait is left for the next step.</summary>
    private const int FullAt = 4 * 1024 * 1024;

    private int _frame;

    /// <summary>True if the host has enough to send: all that can wait must wait.</summary>
    public bool IsFull => Bytes.Length >= FullAt;

    public List<ClientEffect> Effects { get; } = [];

    public LaneBuffer Bytes { get; private set; } = new();

    internal RequestStats Stats { get; } = new();

    /// <summary>Null unless frames are kept back, because they may show what is not committed.</summary>
    internal WithheldFrames? Withheld { get; private set; }

    public void Close(Client client)
    {
        if (Withheld?.TryDeferClose(client) != true)
            Effects.Add(new ClientEffect(ClientEffectKind.Close, client, 0, 0));
    }

    /// <summary>Keeps all further frames back, with the closes behind them.</summary>
    internal void Withhold() => Withheld ??= new WithheldFrames();

    /// <summary>Drops the frames that are kept back for a connection. A close behind them takes place now.</summary>
    internal void Discard(Client client)
    {
        if (Withheld?.Remove(client) is { Closes: true })
            Close(client);
    }

    /// <summary>Sends all that was kept back, and keeps nothing back from now on.</summary>
    internal void Release()
    {
        var withheld = Withheld!;
        Withheld = null;
        foreach (var (client, frames) in withheld.All)
        {
            Invariant.Holds(!frames.HasOverflowed);
            Effects.Add(new ClientEffect(ClientEffectKind.Send, client, Bytes.Length, frames.Bytes.WrittenCount));
            Bytes.Write(frames.Bytes.WrittenSpan);
            if (frames.Closes)
                Close(client);
        }
    }

    /// <summary>Returns the bytes to a host that sends them later, and goes on with an empty buffer.</summary>
    internal LaneBuffer Exchange(LaneBuffer empty)
    {
        var full = Bytes;
        Bytes = empty;
        return full;
    }

    internal void Clear()
    {
        Effects.Clear();
        Bytes.Clear();
    }

    /// <summary>Begins a frame; all bytes written next belong to it.</summary>
    internal JuteWriter BeginFrame()
    {
        _frame = Bytes.Length;
        var writer = new JuteWriter(Bytes);
        writer.WriteInt(0);
        return writer;
    }

    internal JuteWriter BeginReply(int xid, long zxid, ErrorCode error)
    {
        var writer = BeginFrame();
        writer.Write(new ReplyHeader(xid, zxid, (int)error));
        return writer;
    }

    /// <summary>Ends the frame. Frames of one connection that follow each other become one effect.</summary>
    internal void EndFrame(ref JuteWriter writer, Client client)
    {
        var offset = EndFrame(ref writer);
        Send(client, offset);
    }

    /// <summary>Ends a frame that may go to several connections; returns where it begins.</summary>
    internal int EndFrame(ref JuteWriter writer)
    {
        writer.Commit();
        Bytes.Patch(_frame, Bytes.Length - _frame - 4);
        return _frame;
    }

    /// <summary>Sends the frame that ended last.</summary>
    internal void Send(Client client, int offset)
    {
        var length = Bytes.Length - offset;
        client.Stats.OnSent();
        Stats.OnSent(length - 4);
        if (Withheld is not null)
            Withheld.Add(client, Bytes.Written[offset..]);
        else if (Effects.Count > 0 && Effects[^1] is { Kind: ClientEffectKind.Send } last && last.Client == client
            && last.Offset + last.Length == offset)
            Effects[^1] = last with { Length = last.Length + length };
        else
            Effects.Add(new ClientEffect(ClientEffectKind.Send, client, offset, length));
    }

    /// <summary>Discards the frame that was begun.</summary>
    internal void DropFrame() => Bytes.TruncateTo(_frame);

    internal void Reply(Client client, int xid, long zxid, ErrorCode error)
    {
        var writer = BeginReply(xid, zxid, error);
        EndFrame(ref writer, client);
    }
}
