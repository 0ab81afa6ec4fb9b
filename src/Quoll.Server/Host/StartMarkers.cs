using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Quoll.Core.Roles;
using Quoll.Hosting;
using Quoll.Server.Config;
using Quoll.Server.Files;
using Quoll.Server.Peers;
using Quoll.Storage;

namespace Quoll.Server.Host;

/// <summary>Reads the keys and marker files that <see cref="StartRules"/> needs, and explains its answer.</summary>
internal sealed class StartMarkers(ServerConfig config, ServerFiles files)
{
    private string MarkerOfNew => DataDirectory.MarkerOfNew(config.Storage);

    private string PathOfMembers => Path.Combine(files.Snapshots, MembersFile.Name);

    public StartFacts Read() => new()
    {
        CreatesDatabase = config.Storage.CreateDatabase,
        IsMarkedNew = File.Exists(MarkerOfNew),
        IsMarkedNotAlone = config.Quorum.Ensemble is not null && File.Exists(new OtherVotersFile(config).FullName),
        AsksFirst = new AskFirstFile(files.Disk, config).Exists,
    };

    /// <exception cref="StorageException">The server must not start in this state.</exception>
    public void ThrowIfRefused(StartState state)
    {
        var (directory, list) = (config.Storage.DataDir, config.Quorum.DynamicFile ?? config.File);

        // With a default case, a new refusal without a message would let the server start.
        var refusal = state switch
        {
            StartState.RefusedNotAlone =>
                "this server has no data, and zoo.cfg lists no other voter, but a marker file shows that the ensemble "
                + "has other voters. Run 'quoll config' against a running member, and copy the server.N entries to "
                + "this server's zoo.cfg. To begin a new, empty ensemble instead, delete "
                + new OtherVotersFile(config).FullName,
            StartState.RefusedFormerMember =>
                $"{directory} has an ensemble configuration but no data, and no other voter is listed. Restore a "
                + $"backup. To begin with an empty tree instead, create {MarkerOfNew}, and delete {PathOfMembers}",
            StartState.RefusedEmpty =>
                $"{directory} is empty, and db.autocreate=false. If this is a new server, create the file "
                + MarkerOfNew,
            StartState.RefusedAlone =>
                $"{directory} has the data of an ensemble's member, but {list ?? "the configuration"} lists no other "
                + "voter. Alone, this server would grant locks that clients of the others hold. Restore the server.N "
                + "entries. If the other servers are down and stay down, or this directory is a copy, set "
                + "runAlone=true",
            StartState.RefusedWithoutLog or StartState.RefusedTornLog or StartState.RefusedShortLog =>
                throw new UnreachableException($"{nameof(StartDecision)} has let a server start in the state {state}"),
            StartState.Ready or StartState.New or StartState.DeclaredNew or StartState.NewOrLost
                or StartState.LostUnlessAllAreEmpty or StartState.LostMember or StartState.LostDisk
                or StartState.LostLog or StartState.Damaged => null,
        };
        if (refusal is not null)
            throw new StorageException(refusal);
    }

    /// <summary>Says what a server without data takes itself for.</summary>
    public void LogEmpty(StartState state, ILogger logger)
    {
        switch (state)
        {
            case StartState.New or StartState.DeclaredNew or StartState.NewOrLost:
                logger.NewServer(files.Snapshots);
                break;
            case StartState.LostUnlessAllAreEmpty:
                logger.NewOrLost(files.Snapshots, MarkerOfNew);
                break;
            case StartState.LostMember:
                logger.LostMember(files.Snapshots, PathOfMembers);
                break;
            case StartState.LostDisk:
                logger.LostServer(files.Snapshots, MarkerOfNew);
                break;
        }
    }
}
