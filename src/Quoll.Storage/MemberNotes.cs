namespace Quoll.Storage;

/// <summary>The small files about a member's history, beside the snapshots. Apache's server ignores them.</summary>
internal sealed class MemberNotes(IDisk disk, string directory)
{
    /// <summary>The epochs of the history, its commit mark, and the voters of the last leader.</summary>
    public const string History = "quoll.history";

    /// <summary>The state before the server began to run without other voters.</summary>
    public const string Alone = "quoll.alone";

    /// <summary>An operator's request to set the history aside.</summary>
    public const string Rejoin = "quoll.rejoin";

    /// <summary>That request, from the moment the history is aside until the server has another one.</summary>
    public const string Rejoining = "quoll.rejoining";

    /// <summary>The text; null if there is no such file.</summary>
    public string? Read(string name) => SmallFile.Read(disk, directory, name);

    /// <summary>Saves a text; deletes the file if the text is empty.</summary>
    public void Save(string name, ReadOnlySpan<byte> text)
    {
        if (!text.IsEmpty)
        {
            SmallFile.Save(disk, directory, name, text);
        }
        else if (disk.List(directory).Contains(name))
        {
            disk.Delete(Path.Combine(directory, name));
            disk.SyncDirectory(directory);
        }
    }

    public void Rename(string from, string to)
    {
        disk.Rename(Path.Combine(directory, from), Path.Combine(directory, to));
        disk.SyncDirectory(directory);
    }
}
