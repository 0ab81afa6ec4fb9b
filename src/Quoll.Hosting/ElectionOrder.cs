namespace Quoll.Hosting;

internal enum ElectionOrderKind
{
    /// <summary>Connect to a server, at one of its addresses.</summary>
    Dial,

    /// <summary>Look up a server's names, and report whether they are known. It is connected already.</summary>
    Resolve,

    /// <summary>Send a message. It replaces one that still waits on the connection.</summary>
    Send,

    /// <summary>Close a connection that a newer one has replaced.</summary>
    Close,
}

/// <summary>An order of <see cref="ElectionContacts{TConnection}"/> to its host.</summary>
/// <param name="Kind">The action.</param>
/// <param name="Server">The other server's id.</param>
/// <param name="Addresses">To dial or resolve: all known addresses.</param>
/// <param name="Connection">To send or close: the connection.</param>
/// <param name="Message">To send: the message.</param>
internal readonly record struct ElectionOrder<TConnection>(
    ElectionOrderKind Kind, long Server, IReadOnlyList<(string Host, int Port)>? Addresses = null, TConnection? Connection = null,
    byte[]? Message = null)
    where TConnection : class;
