namespace Quoll.Core;

/// <summary>The parts of the <see cref="MemoryAccount"/>. Their names are the labels of its metrics.</summary>
internal enum MemoryPart
{
    /// <summary>Includes the cached lists of children, for which the tree's size counts each name again.</summary>
    Tree,
    Watches,
    Sessions,
    Connections,

    /// <summary>The events that clients can get after a reconnect. They always count with their limit.</summary>
    RecentChanges,

    /// <summary>Requests that have left their sockets, and that the peer has not taken.</summary>
    Received,

    /// <summary>Requests in progress with their copies, including those that other servers have forwarded.</summary>
    Requests,

    /// <summary>Replies and events, up to the point at which the host queues no more.</summary>
    Replies,
    Learners,

    /// <summary>Large requests and answers of the admin server and of four-letter words.</summary>
    Admin,
}
