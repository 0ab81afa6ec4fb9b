namespace Quoll.Admin.Http;

/// <summary>Who may use a route. The ACLs of the znodes in an answer apply besides.</summary>
internal enum Clearance
{
    /// <summary>Any caller. The answer says nothing about the server's data.</summary>
    Anyone,

    /// <summary>A caller that the <see cref="Gate"/> admits.</summary>
    Client,

    /// <summary>A client that may read the znode <c>/</c>.</summary>
    ReaderOfRoot,

    /// <summary>A user who appears in an ACL, on a server that accepts changes.</summary>
    KnownUser,

    /// <summary>A known user who has turned changes on, or who sends no token.</summary>
    Writer,
}
