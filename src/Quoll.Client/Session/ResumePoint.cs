namespace Quoll.Client.Session;

/// <summary>The client has all events before this transaction, and also its own if it is whole.</summary>
internal readonly record struct ResumePoint(long Zxid, bool IsWhole)
{
    /// <summary>The lowest zxid of the events that a server sends again.</summary>
    public long First => IsWhole ? Zxid + 1 : Zxid;
}
