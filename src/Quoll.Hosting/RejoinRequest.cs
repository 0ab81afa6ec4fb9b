using System.Globalization;
using System.Text;
using Quoll.Core.Zab;
using Quoll.Storage;

namespace Quoll.Hosting;

/// <summary>An operator's request that a server give up its history, and take that of another one.</summary>
/// <param name="From">The other server.</param>
/// <param name="Folder">The name of the folder for the history.</param>
internal sealed record RejoinRequest(long From, string Folder)
{
    public static RejoinRequest Of(long from, long wallClock) => new(from, AsideFolders.NameOf(wallClock));

    /// <summary>Null if there is no such file.</summary>
    /// <exception cref="StorageException">The file is not a request.</exception>
    public static RejoinRequest? Read(ServerFiles files, string name)
    {
        if (files.Notes.Read(name) is not { } text)
            return null;
        if (text.Trim().Split(' ') is [var number, var folder] && folder == Path.GetFileName(folder)
            && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var from))
            return new RejoinRequest(from, folder);
        throw new StorageException(
            $"{Path.Combine(files.Snapshots, name)} is invalid: it was not written by quoll rejoin. Delete the file");
    }

    public byte[] ToBytes() => Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{From} {Folder}\n"));
}
