using Quoll.Hosting;
using Quoll.Protocol.Platform;
using Quoll.Server.Config;
using Quoll.Storage;

namespace Quoll.Server.Files;

/// <summary>How far a server has carried out a request to rejoin.</summary>
internal enum RejoinProgress
{
    Requested,

    /// <summary>The history is aside, and the server waits for a leader.</summary>
    Emptied,

    Done,
}

/// <summary>The operator's side of a request to rejoin: writes it into a data directory, and follows its progress.</summary>
internal sealed class Rejoining(StorageSettings storage)
{
    private readonly FileDisk _disk = new();

    public string Directory { get; } = Path.GetFullPath(Path.Combine(storage.DataDir, DataFiles.Version));

    /// <summary>True if a server uses the directory.</summary>
    public bool IsServerRunning => DataDirectory.IsLocked(storage.DataDir);

    // In this order, because the server renames the first file to the second.
    public RejoinProgress Progress
    {
        get
        {
            if (File.Exists(Path.Combine(Directory, MemberNotes.Rejoin)))
                return RejoinProgress.Requested;
            return File.Exists(Path.Combine(Directory, MemberNotes.Rejoining)) ? RejoinProgress.Emptied : RejoinProgress.Done;
        }
    }

    /// <summary>Returns the folder in which the server will keep its history.</summary>
    public string Request(long from)
    {
        const string Draft = MemberNotes.Rejoin + ".draft";
        var request = RejoinRequest.Of(from, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        using (var draft = PrivateFiles.CreateForAll(Path.Combine(Directory, Draft)))
        {
            draft.Write(request.ToBytes());
            FileSync.Sync(draft);
        }

        new MemberNotes(_disk, Directory).Rename(Draft, MemberNotes.Rejoin);
        return Path.Combine(Directory, request.Folder);
    }
}
