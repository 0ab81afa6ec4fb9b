namespace Quoll.Hosting.Clients;

/// <summary>The events that a client's transport reports to the <see cref="ClientScheduler"/>.</summary>
internal enum ChannelEvent
{
    Opened,
    Received,

    /// <summary>The thread that wrote replies has ended.</summary>
    Written,

    /// <summary>The client has taken some replies, and can take more.</summary>
    Flushed,

    /// <summary>Replies could not be sent, because the connection is broken.</summary>
    Failed,

    /// <summary>The client has not taken its replies, and the server has no memory to keep them.</summary>
    Overflowed,

    /// <summary>The client sends nothing more, but may still read the replies that wait.</summary>
    HalfClosed,

    /// <summary>The transport has ended the connection.</summary>
    Closed,
}
