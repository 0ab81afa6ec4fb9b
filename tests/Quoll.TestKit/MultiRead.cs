using Quoll.Protocol;
using Xunit;

namespace Quoll.TestKit;

/// <summary>Reads many znodes with few requests. A request for each would cost the servers and the test far more processor time.</summary>
internal static class MultiRead
{
    private const int InRequest = 500;

    /// <summary>Returns for each path the reply that a request of its own would get.</summary>
    /// <param name="session">The session that reads.</param>
    /// <param name="type"><see cref="OpCode.GetData"/> or <see cref="OpCode.GetChildren"/>.</param>
    /// <param name="paths">The znodes.</param>
    public static async Task<List<Reply>> ReadManyAsync(this RawSession session, OpCode type, IEnumerable<string> paths)
    {
        var replies = new List<Reply>();
        foreach (var some in paths.Chunk(InRequest))
        {
            var reply = await session.AskAsync(Ask.MultiRead([.. some.Select(path => Ask.Read(type, path))]));
            RawSession.ThrowIfGone(reply);
            Assert.Equal(ErrorCode.Ok, reply.Error);
            var results = Split(reply);
            Assert.Equal(some.Length, results.Count);
            replies.AddRange(results);
        }

        return replies;
    }

    private static List<Reply> Split(Reply reply)
    {
        var results = new List<Reply>();
        var parser = reply.Read();
        while (true)
        {
            var (type, isEnd, error) = ((OpCode)parser.Int(), parser.Bool(), (ErrorCode)parser.Int());
            if (isEnd)
                return results;
            var start = reply.Body.Length - parser.Left;
            SkipResult(parser, type);
            results.Add(reply with { Error = error, Body = reply.Body[start..^parser.Left] });
        }
    }

    private static void SkipResult(BytesReader parser, OpCode type)
    {
        switch (type)
        {
            case OpCode.GetData:
                parser.Buffer();
                parser.Stat();
                break;
            case OpCode.GetChildren:
                parser.Strings();
                break;
            default:
                Assert.Equal(OpCode.Error, type);
                parser.Int();
                break;
        }
    }
}
