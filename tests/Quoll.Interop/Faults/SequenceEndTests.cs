using System.Buffers.Binary;
using System.Text;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Faults;

/// <summary>The counter of sequential names at the end of its range. It is an int, as in Apache's server.</summary>
public sealed class SequenceEndTests
{
    private const int Sequential = 2;
    private const int Last = int.MaxValue;

    [Theory, EachServer]
    public async Task At_its_end_the_counter_stays_and_only_Apache_gives_negative_numbers(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind, "digest.enabled=false");
        await RaiseCounterAsync(server, Last - 2);
        using var client = await RawClient.OpenAsync(server.Port);

        Assert.Equal("/p/n2147483645", await CreatedAsync(client, "/p/n"));
        Assert.Equal("/p/n2147483646", await CreatedAsync(client, "/p/n"));
        Assert.Equal("/p/n2147483647", await CreatedAsync(client, "/p/n"));

        // The parent keeps its counter, because the next number would be smaller.
        Assert.Equal($"error {ErrorCode.NodeExists}", await CreatedAsync(client, "/p/n"));
        Assert.Equal("/p/m2147483647", await CreatedAsync(client, "/p/m"));

        // Within one transaction Apache's counter does continue.
        var part = Ask.Create("/p/q", "", CreateMode.PersistentSequential);
        var both = await client.CallAsync(Ask.Multi(part, part));
        Assert.Equal(ErrorCode.Ok, both.Error);
        if (kind == ServerKind.Quoll)
            Assert.Equal("/p/q2147483647", await CreatedAsync(client, "/p/q"));   // the multi has failed
        else
            Assert.Equal(["/p/q2147483647", "/p/q-2147483648"], PathsOf(both));
        Assert.Equal($"error {ErrorCode.NodeExists}", await CreatedAsync(client, "/p/q"));
        var before = await StatAsync(client);

        // After a restart the log results in the same state.
        await server.StopAsync();
        await server.StartAsync();
        using var later = await RawClient.OpenAsync(server.Port);
        Assert.Equal(before, await StatAsync(later));
        Assert.Equal($"error {ErrorCode.NodeExists}", await CreatedAsync(later, "/p/n"));
        Assert.Equal("/p/o2147483647", await CreatedAsync(later, "/p/o"));
    }

    private static async Task<string> CreatedAsync(RawClient client, string path)
    {
        var reply = await client.CreateAsync(path, [], Sequential);
        return reply.Error == 0 ? reply.Read().String() : $"error {reply.Error}";
    }

    private static string[] PathsOf(Reply reply)
    {
        var parser = new BytesReader(reply.Body[9..]);
        var first = parser.String();
        parser = new BytesReader(reply.Body[(9 + 4 + first.Length + 9)..]);
        return [first, parser.String()];
    }

    private static async Task<string> StatAsync(RawClient client) =>
        Convert.ToHexString((await client.CallAsync(Ask.Exists("/p"))).Body);

    // Two billion creations would take too long. Each creation in the log has the parent's new counter, so change it there.
    private static async Task RaiseCounterAsync(ServerProcess server, int counter)
    {
        using (var client = await RawClient.OpenAsync(server.Port))
        {
            Assert.Equal(ErrorCode.Ok, (await client.CreateAsync("/p", [])).Error);
            Assert.Equal(ErrorCode.Ok, (await client.CreateAsync("/p/first", [])).Error);
        }

        await server.StopAsync();
        var file = Directory.GetFiles(server.VersionDirectory, "log.*").Single();
        var log = await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken);
        Patch(log, counter);
        await File.WriteAllBytesAsync(file, log, TestContext.Current.CancellationToken);
        await server.StartAsync();
    }

    private static void Patch(byte[] log, int counter)
    {
        for (var at = 16; at + 12 < log.Length;)
        {
            // A record is a checksum of eight bytes, a length, the transaction, which ends with the counter, and an end mark.
            var length = BinaryPrimitives.ReadInt32BigEndian(log.AsSpan(at + 8));
            var txn = log.AsSpan(at + 12, length);
            if (txn.IndexOf(Encoding.ASCII.GetBytes("/p/first")) >= 0)
            {
                BinaryPrimitives.WriteInt32BigEndian(txn[^4..], counter);
                BinaryPrimitives.WriteInt64BigEndian(log.AsSpan(at), Adler32(txn));
                return;
            }

            at += 12 + length + 1;
        }

        Assert.Fail("the log does not have the creation");
    }

    private static long Adler32(ReadOnlySpan<byte> bytes)
    {
        var (a, b) = (1u, 0u);
        foreach (var one in bytes)
        {
            a = (a + one) % 65521;
            b = (b + a) % 65521;
        }

        return (b << 16) | a;
    }
}
