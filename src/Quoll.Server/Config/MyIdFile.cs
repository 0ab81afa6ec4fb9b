using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Quoll.Core.Election;
using Quoll.Core.Quorum;
using Quoll.Storage;

namespace Quoll.Server.Config;

/// <summary>
/// The file <c>myid</c> in dataDir: the number by which a server finds itself in the ensemble configuration.
/// </summary>
internal static class MyIdFile
{
    public const string Name = "myid";

    /// <summary>
    /// A server's id is the top byte of its session ids, and with extended types 0xff has another meaning there.
    /// </summary>
    private const int MaxWithExtendedTypes = 0xfe;

    private const int MaxNumber = 64;

    /// <summary>
    /// Reads the file. Without it, an empty server takes the one line whose host is this machine. Returns null, and
    /// reports an error, if that gives no server of the ensemble.
    /// </summary>
    public static long? Read(ServerConfig config, EnsembleConfig ensemble, Setting at, ConfigReport report)
    {
        var path = Path.Combine(config.Storage.DataDir, Name);
        var servers = KeyKinds.OneOf([.. ensemble.Members.Keys.Order().Select(server => $"{server}")]);
        string? text;
        try
        {
            text = Path.Exists(path) ? FirstLineOf(path) : $"{FindByAddress(config, ensemble)}";
        }
        catch (FileNotFoundException e)
        {
            return Fail($"{path} is missing. Create it with this server's id ({servers}). {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Fail($"{path} can't be read: {e.Message} myid must contain this server's id ({servers})");
        }

        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var id))
            return Fail($"{path} contains '{text}': expected this server's id ({servers})");
        var mayJoin = config.Quorum.ReconfigEnabled && OwnLineFile.Read(config.Storage.DataDir, id) is not null;
        if (!ensemble.Members.ContainsKey(id) && !mayJoin)
            return Fail($"{path} contains {id}, but the configuration has no server.{id}: expected {servers}");
        if (config.Peer.ExtendedTypesEnabled && id is < 0 or > MaxWithExtendedTypes)
        {
            return Fail(
                $"{path} contains {id}: with extendedTypesEnabled=true, the largest id is {MaxWithExtendedTypes}");
        }

        return id;

        long? Fail(string what)
        {
            report.DirectoryError(at, config.Storage.DataDir, what);
            return null;
        }
    }

    /// <summary>
    /// Another server's line that has an address of this machine, if this server's own line has none; otherwise null.
    /// Behind a translation of addresses, no line has one.
    /// </summary>
    public static Member? LineOfThisMachine(QuorumSettings settings) =>
        settings.Self.Addresses.All(address => IsHere(address.Host) == false)
            ? settings.Ensemble!.Members.Values.FirstOrDefault(other => IsHere(other.Addresses[0].Host) == true)
            : null;

    private static string FirstLineOf(string path)
    {
        using var reader = new StreamReader(path);
        var start = new char[MaxNumber];
        return new string(start, 0, reader.ReadBlock(start)).Split('\n')[0].Trim();
    }

    /// <exception cref="IOException">The server needs the file.</exception>
    private static long FindByAddress(ServerConfig config, EnsembleConfig ensemble)
    {
        var storage = config.Storage;
        if (!Directory.Exists(storage.DataDir))
            throw new IOException("dataDir does not exist. Mount its disk or, for a new server, create the directory.");
        if (HasData(storage.DataDir) || (storage.LogDir.Length > 0 && HasData(storage.LogDir)))
            throw Missing("the existing data may belong to another server");
        if (ensemble.Voters.Count == 1 || config.Quorum.ElectionAlg == ElectionAlgorithm.Basic)
            throw Missing(ensemble.Voters.Count == 1
                ? "the ensemble has only one voter. If this server is not new, first mount its disk or restore a "
                    + "backup. Otherwise the ensemble starts empty"
                : "this feature is not available with electionAlg=0");
        var here = ensemble.Members.Values.Where(member => member.Addresses.Any(at => IsHere(at.Host) == true));
        return here.Select(member => member.Id).Order().ToArray() switch
        {
            [var id] => id,
            [] => throw Missing("no server.N entry has an address of this machine"),
            var ids => throw Missing($"the servers {string.Join(", ", ids)} all have addresses of this machine"),
        };

        static FileNotFoundException Missing(string why) =>
            new($"Quoll does not choose the id automatically, because {why}.");
    }

    private static bool HasData(string directory) =>
        new DirectoryInfo(Path.Combine(directory, DataFiles.Version)) is { Exists: true } files
        && files.EnumerateFileSystemInfos().Any();

    // Null for a name that is unknown, and for a wildcard address, which every machine has.
    private static bool? IsHere(string host)
    {
        if (!KeyKinds.TryReadAddress(host, out var address) || address is null)
            return null;
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.AddressNotAvailable ? false : null;
        }
    }
}
