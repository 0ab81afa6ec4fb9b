using Quoll.Core;

namespace Quoll.Simulator;

/// <summary>A moment in a server's life at which a fault may do most harm.</summary>
internal enum Moment
{
    Elected,

    /// <summary>The server has promised an epoch, on disk.</summary>
    Promised,

    /// <summary>The server has saved its current epoch on disk.</summary>
    EpochSaved,

    /// <summary>The server has sent its history and NEWLEADER to a learner.</summary>
    HistorySent,
    Leads,
    Follows,
    SnapshotBegun,
    SnapshotSaved,
    Cut,
    Adopted,
    RoleEnded,

    /// <summary>The server has sent the replies that it kept back, and its clients' changes again.</summary>
    ConnectionsKept,
}

internal static class Moments
{
    /// <summary>The moment that a server's notice reveals; null if it reveals none.</summary>
    public static Moment? Of(NoticeKind kind) => kind switch
    {
        NoticeKind.Elected => Moment.Elected,
        NoticeKind.Leading => Moment.Leads,
        NoticeKind.Following => Moment.Follows,
        NoticeKind.RoleEnded => Moment.RoleEnded,
        NoticeKind.ConnectionsKept => Moment.ConnectionsKept,
        _ => null,
    };
}
