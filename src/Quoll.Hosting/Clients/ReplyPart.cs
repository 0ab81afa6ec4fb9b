using Quoll.Core;
using Quoll.Protocol;

namespace Quoll.Hosting.Clients;

/// <summary>Bytes for a client. Without an owner they are a batch's, and valid only until that is sent.</summary>
internal readonly record struct ReplyPart(
    ReadOnlyMemory<byte> Bytes, SharedBytes? Owner = null, EventSelection? Selection = null)
{
    public int Length => Bytes.Length - (Selection?.Omitted ?? 0);

    private int OffsetInOwner => Owner!.Memory.Span.Overlaps(Bytes.Span, out var offset) ? offset : 0;

    /// <summary>
    /// Returns a part that can wait. A client with a few events must not keep all the others in memory. So the first
    /// ranges of a block that wait are copied, and so is a finished range if the copies take less than the block.
    /// </summary>
    /// <param name="mayGrow">No part follows, so later events can still join this one.</param>
    public ReplyPart Keep(bool mayGrow)
    {
        // Most of a block's holders may be prompt clients, so a very short range is copied whatever their number.
        var shares = Owner is { } block && (mayGrow
            ? (block.Awaited += Length) > block.Length / 8
            : Length >= block.Length / Math.Min(block.Holders + 1, 256));
        if (shares)
            return this;
        var copy = LargeArray.Uninitialized(Length);
        CopyTo(copy);
        return new ReplyPart(copy, new SharedBytes(copy));
    }

    /// <summary>Adds later events of the same block. Nothing of either part may have been sent.</summary>
    public ReplyPart Join(in ReplyPart later)
    {
        var (offset, selection) = (later.OffsetInOwner - OffsetInOwner, Selection);
        if (offset > Bytes.Length)
            (selection ??= new EventSelection()).Skip(Bytes.Length, offset);
        if (later.Selection is not null)
            (selection ??= new EventSelection()).Append(later.Selection, later.Bytes.Span, offset);
        return new ReplyPart(Owner!.Memory.Slice(OffsetInOwner, offset + later.Bytes.Length), Owner, selection);
    }

    /// <summary>Fills a buffer with the first bytes.</summary>
    public void CopyTo(Span<byte> target)
    {
        if (Selection is null)
            Bytes.Span[..target.Length].CopyTo(target);
        else
            Selection.CopyTo(Bytes.Span, target);
    }

    /// <summary>Removes the first bytes, and returns the rest.</summary>
    public ReplyPart Remove(int count)
    {
        Selection?.Remove(Bytes.Span, count);
        return Selection is null ? this with { Bytes = Bytes[count..] } : this;
    }
}
