namespace Quoll.Core.Tree;

/// <summary>
/// A table in which some rows have a path that belongs to a session. Rows never move, so a report can read the table in
/// slices while it changes.
/// </summary>
internal interface ISessionPaths
{
    /// <summary>One above the highest row that may have a path. Row 0 has none.</summary>
    int End { get; }

    /// <summary>Null if the row has no such path.</summary>
    (long Session, byte[] Path)? At(int row);
}
