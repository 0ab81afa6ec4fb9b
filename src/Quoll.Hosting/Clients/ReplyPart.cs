using Quoll.Core;

namespace Quoll.Hosting.Clients;

/// <summary>Bytes for a client. Without an owner they are a batch's, and valid only until that is sent.</summary>
internal readonly record struct ReplyPart(
    ReadOnlyMemory<byte> Bytes, SharedBytes? Owner = null, EventSelection? Selection = null)
{
    public int Length => Bytes.Length - (Selection?.Omitted ?? 0);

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
