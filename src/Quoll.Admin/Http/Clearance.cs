namespace Quoll.Admin.Http;

/// <summary>Who may use a route. The ACLs of the znodes in an answer apply besides.</summary>
internal enum Clearance
{
    /// <summary>Whoever reaches the port. The answer tells nothing about the server's data.</summary>
    Anyone,

    /// <summary>Whoever the <see cref="Gate"/> admits.</summary>
    Client,

    /// <summary>A client that may read the znode <c>/</c>.</summary>
    ReaderOfRoot,

    /// <summary>A client whom an ACL names, on a server that takes changes.</summary>
    KnownUser,

    /// <summary>A known user who has turned changes on, or who sends no token.</summary>
    Writer,
}
