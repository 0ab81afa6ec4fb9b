using System.Globalization;
using System.IO.Hashing;
using System.Text;
using System.Text.RegularExpressions;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Exchange;

/// <summary>Compares a server's digest with one that is computed from what a client reads, without any of the server's code.</summary>
internal static partial class DigestCheck
{
    private const int StoredEvery = 128;
    private const long ContainerOwner = long.MinValue;
    private const long TtlMark = 0xFFL << 56;

    /// <summary>Writes until the server stores a digest for its latest zxid, and checks that digest.</summary>
    public static async Task RunAsync(ServerProcess server)
    {
        using var session = await RawSession.OpenAsync(server.EndPoint);
        await TreeDump.LogInAsSuperAsync(session);
        Reply written;
        do
        {
            written = await session.SetAsync("/filler", $"{session.Order.LastZxid}", -1);
            Assert.Equal(ErrorCode.Ok, written.Error);
        }
        while (written.Zxid % StoredEvery != 0);

        var stored = await server.AskAsync("hash");
        var paths = (await TreeDump.PathsAsync(session)).FindAll(path => !path.StartsWith("/zookeeper/", StringComparison.Ordinal));
        var digest = paths.Zip(await session.ReadManyAsync(OpCode.GetData, paths), DigestOf).Sum();
        Assert.Contains($"{written.Zxid:x}: {digest}", stored.Split('\n'));
        Assert.Equal(ErrorCode.Ok, (await session.CloseAsync()).Error);
    }

    // The CRC-32 of the path, the data and the stat.
    private static long DigestOf(string path, Reply read)
    {
        Assert.Equal(ErrorCode.Ok, read.Error);
        var parser = read.Read();
        var data = parser.Buffer();
        var stat = parser.Stat();

        // The server stores how many children were ever created; the cversion that it reports also counts deletions.
        var creations = (stat.Cversion + stat.Children) / 2;
        return Crc32.HashToUInt32(new Bytes().Raw(Encoding.UTF8.GetBytes(path == "/" ? "" : path)).Raw(data)
            .Long(stat.Czxid).Long(stat.Mzxid).Long(stat.Pzxid).Long(stat.Ctime).Long(stat.Mtime)
            .Int(stat.Version).Int(creations).Int(stat.Aversion).Long(StoredOwner(path) ?? stat.Owner).ToArray());
    }

    // The server does not report the owner of containers and of znodes with a TTL, so the tests put it into their names.
    private static long? StoredOwner(string path) => SpecialName().Match(path) switch
    {
        { Success: false } => null,
        var name when name.Groups["ttl"] is { Success: true } ttl => TtlMark | long.Parse(ttl.Value, CultureInfo.InvariantCulture),
        _ => ContainerOwner,
    };

    [GeneratedRegex(@"/(container|ttl-(?<ttl>\d+))[^/]*$")]
    private static partial Regex SpecialName();
}
