namespace Quoll.Client;

/// <summary>The kind of a watch event.</summary>
public enum WatchEventKind
{
    /// <summary>Events may be missing, or none will follow: read again what you rely on. The event is not about a single change.</summary>
    Resync = 0,

    /// <summary>The znode was created.</summary>
    Created = 1,

    /// <summary>The znode was deleted.</summary>
    Deleted = 2,

    /// <summary>The znode's data was set, possibly to the same value.</summary>
    DataChanged = 3,

    /// <summary>A child was created or deleted.</summary>
    ChildrenChanged = 4,

    /// <summary>
    /// The client has reconnected, and the stream has reported all events that it missed, up to this event's zxid. Only
    /// for streams with <see cref="WatchSubscription.ReportsResumes"/>.
    /// </summary>
    Resumed = 5,
}

/// <summary>The client's reason to send a <see cref="WatchEventKind.Resync"/> event.</summary>
public enum ResyncReason
{
    /// <summary>The event is of another kind.</summary>
    None,

    /// <summary>The watch was just set. It does not report earlier changes.</summary>
    Initial,

    /// <summary>The client has reconnected, and the server cannot provide the events of the meantime.</summary>
    Reconnected,

    /// <summary>The reader was too slow, and the buffer was full.</summary>
    BufferOverflow,

    /// <summary>The session ended. A stream continues in the next session; a single watch is over.</summary>
    NewSession,

    /// <summary>The client or the watch was closed. No events will follow.</summary>
    Closed,
}

/// <summary>An event of a watch.</summary>
/// <param name="Kind">The kind of change.</param>
/// <param name="Path">The znode that changed; for <see cref="WatchEventKind.Resync"/>, the watched path.</param>
/// <param name="Zxid">The change's zxid; -1 if the server does not send it (Apache's servers before 3.9).</param>
/// <param name="Reason">The reason for a <see cref="WatchEventKind.Resync"/>.</param>
public readonly record struct WatchEvent(WatchEventKind Kind, string Path, long Zxid, ResyncReason Reason);

/// <summary>The changes that a stream of events reports: the modes of <c>addWatch</c>.</summary>
public enum WatchMode
{
    /// <summary>Creation, deletion and data changes of the znode, and creation and deletion of its children.</summary>
    Persistent = 0,

    /// <summary>Creation, deletion and data changes of the znode and of all znodes below it.</summary>
    PersistentRecursive = 1,
}
