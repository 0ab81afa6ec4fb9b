using Quoll.Interop.Servers;

namespace Quoll.Interop.Faults;

/// <summary>Reads on several threads at a time, beside changes, connections that close and sessions that move.</summary>
[Trait("server", "Quoll")]
public sealed class ParallelReadTests
{
    private const int Clients = 8;
    private const long Answers = 150_000;

    [Theory, EachTransport]
    public async Task Every_client_sees_its_own_changes_in_order_and_no_new_data_before_its_event(Transport transport)
    {
        await using var server = await OrderRun.StartAsync(transport);
        using (var first = await RawClient.OpenAsync(server.Port))
        {
            await first.CreateAsync("/order", []);
            for (var znode = 0; znode < Clients; znode++)
                await first.CreateAsync(OrderWitness.PathOf(znode), BitConverter.GetBytes(0L));
        }

        var ends = DateTime.UtcNow + OrderRun.Time;
        var witnesses = Enumerable.Range(0, Clients).Select(own => new OrderWitness(server.Port, own, Clients)).ToList();
        await Task.WhenAll(witnesses.Select(witness => Task.Run(() => witness.RunAsync(
            () => DateTime.UtcNow >= ends && witnesses.Sum(each => each.Answers) >= Answers))));
        witnesses.ForEach(witness => witness.Dispose());
    }
}
