namespace Quoll.Storage;

/// <summary>
/// The file <c>quoll.members</c> beside the snapshots: this server's ensemble configuration, in the lines of
/// <c>zoo.cfg</c>. It also shows that the server is not new. <c>quoll.members.next</c> has the list of a
/// <c>reconfig</c> that was not known to be committed. Apache's server ignores both files.
/// </summary>
internal sealed class MembersFile(IDisk disk, string directory)
{
    public const string Name = "quoll.members";
    public const string NextName = "quoll.members.next";

    /// <summary>The list; null if there is none.</summary>
    public string? Read() => SmallFile.Read(disk, directory, Name);

    public void Save(ReadOnlySpan<byte> text) => SmallFile.Save(disk, directory, Name, text);

    /// <summary>The next list; null if there is none.</summary>
    public string? ReadNext() => SmallFile.Read(disk, directory, NextName) is { Length: > 0 } text ? text : null;

    /// <summary>Saves the next list; an empty text is none.</summary>
    public void SaveNext(ReadOnlySpan<byte> text) => SmallFile.Save(disk, directory, NextName, text);
}
