using System.Globalization;
using System.Security.Cryptography;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Exchange;

/// <summary>Every znode of a server as a line of text: path, data, ACL and stat, as a client with all permissions sees them.</summary>
internal static class TreeDump
{
    private const int AtOnce = 200;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns all znodes except some. Reads again if a znode is deleted meanwhile because its session ends, or if the server closes its
    /// connections, for example for an election.
    /// </summary>
    public static Task<string[]> OfAsync(ServerProcess server, params string[] leftOut) => Deadline.RetryAsync(
        WaitTimeout, "all znodes can be read", () => ReadAsync(server, leftOut), () => server.Output);

    /// <summary>Gives a session all permissions.</summary>
    public static async Task LogInAsSuperAsync(RawSession session) =>
        Done(await session.AskAsync(Ask.AddAuth("digest", $"super:{ServerProcess.SuperPassword}")));

    /// <summary>Returns all paths, parents before their children.</summary>
    public static async Task<List<string>> PathsAsync(RawSession session)
    {
        var paths = new List<string>();
        for (List<string> level = ["/"]; level.Count > 0;)
        {
            paths.AddRange(level);
            var children = await ReadManyAsync(session, OpCode.GetChildren, level);
            level = [.. level.SelectMany((parent, i) => Names(children[i]).Select(name => $"{parent.TrimEnd('/')}/{name}"))];
        }

        return paths;
    }

    private static async Task<string[]> ReadAsync(ServerProcess server, string[] leftOut)
    {
        using var session = await RawSession.OpenAsync(server.EndPoint);
        await LogInAsSuperAsync(session);
        var paths = (await PathsAsync(session)).Except(leftOut).ToList();
        var data = await ReadManyAsync(session, OpCode.GetData, paths);
        var acls = new List<Reply>();
        foreach (var some in paths.Chunk(AtOnce))
            acls.AddRange(await session.AskEachAsync(some.Select(Ask.GetAcl)));
        acls.ForEach(Done);
        Done(await session.CloseAsync());
        return [.. paths.Select((path, i) => $"{path} {Describe(data[i], acls[i])}")];
    }

    private static async Task<List<Reply>> ReadManyAsync(RawSession session, OpCode type, List<string> paths)
    {
        var answers = await session.ReadManyAsync(type, paths);
        answers.ForEach(Done);
        return answers;
    }

    private static void Done(Reply reply)
    {
        RawSession.ThrowIfGone(reply);
        if (reply.Error == ErrorCode.NoNode)
            throw new IOException("a znode was deleted while the tree was read");
        Assert.Equal(ErrorCode.Ok, reply.Error);
    }

    private static IEnumerable<string> Names(Reply reply) => reply.Read().Strings().Order(StringComparer.Ordinal);

    private static string Describe(Reply read, Reply acl)
    {
        var parser = read.Read();
        var length = parser.Int();
        var data = length < 0 ? "null" : $"{length}:{Convert.ToHexString(SHA256.HashData(parser.Raw(length)))[..16]}";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"data={data} acl={Entries(acl)} czxid={parser.Long()} mzxid={parser.Long()} ctime={parser.Long()} mtime={parser.Long()} "
            + $"version={parser.Int()} cversion={parser.Int()} aversion={parser.Int()} ephemeralOwner={parser.Long()} "
            + $"dataLength={parser.Int()} numChildren={parser.Int()} pzxid={parser.Long()}");
    }

    private static string Entries(Reply acl) =>
        string.Join(' ', acl.Read().Acl().Select(line => $"{line.Scheme}:{line.Id}:{line.Permissions}"));
}
