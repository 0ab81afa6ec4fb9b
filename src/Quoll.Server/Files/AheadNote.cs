using System.Text;
using Quoll.Server.Config;
using Quoll.Storage;

namespace Quoll.Server.Files;

/// <summary>
/// The file by which a member with <c>waitForOwnDisk=false</c> tells tools that its log may lack confirmed writes, and
/// where to ask for the last one. It counts only while the data directory is locked.
/// </summary>
/// <param name="Address">The server's address for clients on its own machine.</param>
/// <param name="NeedsTls">True if the server has no plaintext port.</param>
internal sealed record AheadNote(string Address, bool NeedsTls)
{
    private const string Name = "quoll.ahead";
    private const string Tls = "tls";

    /// <summary>Writes the file at a start, or deletes it if this server waits for its disk.</summary>
    public static void Save(DataDirectory directory, ServerConfig config)
    {
        var text = config.Peer.WaitsForOwnDisk || config.Quorum.Ensemble is null ? ""
            : config.Listen.Port is null ? $"{OwnAddress.ForTls(config)} {Tls}"
            : OwnAddress.Of(config);
        var notes = new MemberNotes(directory.Disk, directory.Snapshots);

        // A server must be able to start on a full disk.
        if ((notes.Read(Name) ?? "") != text)
            notes.Save(Name, Encoding.UTF8.GetBytes(text));
    }

    /// <summary>Null unless a server with the key is running on these files.</summary>
    public static AheadNote? Read(IDisk disk, string dataDir, string snapshots) =>
        new MemberNotes(disk, snapshots).Read(Name)?.Split(' ') is { } words && DataDirectory.IsLocked(dataDir)
            ? new AheadNote(words[0], words is [_, Tls])
            : null;
}
