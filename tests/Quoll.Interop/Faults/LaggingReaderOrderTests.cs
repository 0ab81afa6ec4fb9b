using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Faults;

/// <summary>Clients that keep falling behind with large replies, and keep sending small reads meanwhile.</summary>
[Trait("server", "Quoll")]
public sealed class LaggingReaderOrderTests
{
    private const int Clients = 8;
    private const int Rounds = 50;

    [Theory, EachTransport]
    public async Task No_reply_overtakes_an_earlier_one(Transport transport)
    {
        await using var server = await OrderRun.StartAsync(transport);
        using (var first = await RawClient.OpenAsync(server.Port))
        {
            await first.CreateAsync("/large", new byte[200_000]);
            await first.CreateAsync("/small", []);
        }

        var ends = DateTime.UtcNow + OrderRun.Time;
        await Task.WhenAll(Enumerable.Range(0, Clients).Select(seed => Task.Run(() => ReadAsync(server, seed, ends))));
    }

    private static async Task ReadAsync(ServerProcess server, int seed, DateTime ends)
    {
        var random = new Random(seed);
        using var client = await RawClient.OpenAsync(server.Port, receiveBuffer: 64 * 1024);
        var answered = client.LastXid;
        for (var round = 0; round < Rounds || DateTime.UtcNow < ends; round++)
        {
            await client.SendAsync([.. Enumerable.Repeat(Ask.GetData("/large"), random.Next(1, 20))]);
            for (var left = random.Next(30); answered < client.LastXid; left--)
            {
                if (left > 0)
                    await client.SendAsync(random.Next(4) == 0 ? Ask.SetData("/small", "") : Ask.GetData("/small"));
                var reply = await client.ReceiveAsync();
                Assert.Equal((++answered, ErrorCode.Ok), (reply.Xid, reply.Error));
            }
        }
    }
}
