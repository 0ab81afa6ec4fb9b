namespace Quoll.Interop.Crash;

/// <summary>Reads many znodes with few requests. A request for each would cost the servers and the test far more processor time.</summary>
internal static class MultiRead
{
    public const int Data = 4;
    public const int Children = 8;

    private const int Opcode = 22;
    private const int Failed = -1;
    private const int StatLength = 68;
    private const int InRequest = 500;

    /// <summary>Returns for each path the reply that a request of its own would get.</summary>
    /// <param name="session">The session that reads.</param>
    /// <param name="type"><see cref="Data"/> or <see cref="Children"/>.</param>
    /// <param name="paths">The znodes.</param>
    public static async Task<List<Reply>> ReadManyAsync(this RawSession session, int type, IEnumerable<string> paths)
    {
        var replies = new List<Reply>();
        foreach (var some in paths.Chunk(InRequest))
        {
            var reply = await session.AskAsync(Opcode, body =>
            {
                foreach (var path in some)
                    body.Int(type).Bool(false).Int(-1).String(path).Bool(false);
                body.Int(-1).Bool(true).Int(-1);
            });
            RawSession.ThrowIfGone(reply);
            Assert.Equal(0, reply.Error);
            var results = Split(reply);
            Assert.Equal(some.Length, results.Count);
            replies.AddRange(results);
        }

        return replies;
    }

    private static List<Reply> Split(Reply reply)
    {
        var results = new List<Reply>();
        var parser = new JuteParser(reply.Body.Span);
        while (true)
        {
            var (type, isEnd, error) = (parser.Int(), parser.Raw(1)[0] != 0, parser.Int());
            if (isEnd)
                return results;
            var start = reply.Body.Length - parser.Rest;
            SkipResult(ref parser, type);
            results.Add(new Reply(reply.Zxid, error, reply.Body[start..^parser.Rest]));
        }
    }

    private static void SkipResult(ref JuteParser parser, int type)
    {
        switch (type)
        {
            case Data:
                parser.Buffer();
                parser.Raw(StatLength);
                break;
            case Children:
                for (var names = parser.Int(); names > 0; names--)
                    parser.Buffer();
                break;
            default:
                Assert.Equal(Failed, type);
                parser.Int();
                break;
        }
    }
}
