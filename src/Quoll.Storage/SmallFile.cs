using System.Text;

namespace Quoll.Storage;

/// <summary>Files of a few lines beside the snapshots.</summary>
internal static class SmallFile
{
    private const int Max = 1 << 20;

    /// <summary>The text; null if there is no such file.</summary>
    public static string? Read(IDisk disk, string directory, string name)
    {
        if (!disk.List(directory).Contains(name))
            return null;
        using var file = disk.OpenRead(Path.Combine(directory, name));
        var text = new byte[Math.Min(file.Length, Max)];
        return Encoding.UTF8.GetString(text.AsSpan(0, file.Read(0, text)));
    }

    /// <summary>Writes the text under another name first, so that a crash leaves the old text or the new one.</summary>
    public static void Save(IDisk disk, string directory, string name, ReadOnlySpan<byte> text)
    {
        var path = Path.Combine(directory, name);
        using (var file = disk.Create(path + ".tmp"))
        {
            file.Write(0, text);
            file.Sync();
        }

        disk.Rename(path + ".tmp", path);
        disk.SyncDirectory(directory);
    }
}
