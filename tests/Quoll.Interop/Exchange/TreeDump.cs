using System.Globalization;
using System.Security.Cryptography;
using Quoll.Interop.Crash;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Exchange;

/// <summary>Every znode of a server as a line of text: path, data, ACL and stat, as a client with all permissions sees them.</summary>
internal static class TreeDump
{
    private const int AtOnce = 200;
    private const int GetAcl = 6;
    private const int NoNode = -101;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns all znodes except some. Reads again if a znode is deleted meanwhile because its session ends, or if the server closes its
    /// connections, for example for an election.
    /// </summary>
    public static Task<string[]> OfAsync(ServerProcess server, params string[] leftOut) => Deadline.PollAsync(
        WaitTimeout, "all znodes can be read",
        async () =>
        {
            try
            {
                return await ReadAsync(server, leftOut);
            }
            catch (IOException)
            {
                return null;
            }
        },
        () => server.Output);

    /// <summary>Gives a session all permissions.</summary>
    public static async Task LogInAsSuperAsync(RawSession session) =>
        Done(await session.AskAsync(100, body => body.Int(0).String("digest").String($"super:{ServerProcess.SuperPassword}")));

    /// <summary>Returns all paths, parents before their children.</summary>
    public static async Task<List<string>> PathsAsync(RawSession session)
    {
        var paths = new List<string>();
        for (List<string> level = ["/"]; level.Count > 0;)
        {
            paths.AddRange(level);
            var children = await ReadManyAsync(session, MultiRead.Children, level);
            level = [.. level.SelectMany((parent, i) => Names(children[i]).Select(name => $"{parent.TrimEnd('/')}/{name}"))];
        }

        return paths;
    }

    private static async Task<string[]> ReadAsync(ServerProcess server, string[] leftOut)
    {
        using var session = await RawSession.OpenAsync(server.EndPoint);
        await LogInAsSuperAsync(session);
        var paths = (await PathsAsync(session)).Except(leftOut).ToList();
        var data = await ReadManyAsync(session, MultiRead.Data, paths);
        var acls = new List<Reply>();
        foreach (var some in paths.Chunk(AtOnce))
            acls.AddRange(await session.AskEachAsync(GetAcl, some));
        acls.ForEach(Done);
        Done(await session.CloseAsync());
        return [.. paths.Select((path, i) => $"{path} {Describe(data[i], acls[i])}")];
    }

    private static async Task<List<Reply>> ReadManyAsync(RawSession session, int type, List<string> paths)
    {
        var answers = await session.ReadManyAsync(type, paths);
        answers.ForEach(Done);
        return answers;
    }

    private static void Done(Reply reply)
    {
        RawSession.ThrowIfGone(reply);
        if (reply.Error == NoNode)
            throw new IOException("a znode was deleted while the tree was read");
        Assert.Equal(0, reply.Error);
    }

    private static string[] Names(Reply reply)
    {
        var parser = new JuteParser(reply.Body.Span);
        var names = new string[parser.Int()];
        for (var i = 0; i < names.Length; i++)
            names[i] = parser.String();
        Array.Sort(names, StringComparer.Ordinal);
        return names;
    }

    private static string Describe(Reply read, Reply acl)
    {
        var parser = new JuteParser(read.Body.Span);
        var length = parser.Int();
        var data = length < 0 ? "null" : $"{length}:{Convert.ToHexString(SHA256.HashData(parser.Raw(length)))[..16]}";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"data={data} acl={Entries(acl)} czxid={parser.Long()} mzxid={parser.Long()} ctime={parser.Long()} mtime={parser.Long()} "
            + $"version={parser.Int()} cversion={parser.Int()} aversion={parser.Int()} ephemeralOwner={parser.Long()} "
            + $"dataLength={parser.Int()} numChildren={parser.Int()} pzxid={parser.Long()}");
    }

    private static string Entries(Reply acl)
    {
        var parser = new JuteParser(acl.Body.Span);
        var entries = new string[parser.Int()];
        for (var i = 0; i < entries.Length; i++)
        {
            var permissions = parser.Int();
            entries[i] = $"{parser.String()}:{parser.String()}:{permissions}";
        }

        return string.Join(' ', entries);
    }
}
