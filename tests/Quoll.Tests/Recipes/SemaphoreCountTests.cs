using Quoll.Client;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>A semaphore has one number of leases at a time, which can change while nobody uses it.</summary>
public sealed class SemaphoreCountTests : IAsyncLifetime
{
    private static readonly TimeSpan Idle = TimeSpan.FromMinutes(4);
    private readonly TestClock _clock = new();
    private TestEnsemble _zk = null!;
    private ZooKeeperClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        _client = _zk.CreateClient();
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_that_returns_with_the_old_number_is_refused(bool waits)
    {
        var old = Slots(3);
        await UseAsync(old, waits);
        _clock.Advance(Idle);
        Assert.Null(await _client.ExistsAsync("/a/slots"));
        await using var only = await Slots(1).AcquireAsync();

        await Assert.ThrowsAsync<InvalidOperationException>(() => UseAsync(old, waits));

        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Single(await old.GetContendersAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_that_returns_first_stores_its_number_again(bool waits)
    {
        var old = Slots(3);
        await UseAsync(old, waits);
        _clock.Advance(Idle);
        await UseAsync(old, waits);

        await Assert.ThrowsAsync<InvalidOperationException>(() => UseAsync(Slots(5), waits));
    }

    [Fact]
    public async Task Refused_attempts_do_not_keep_the_old_number()
    {
        await UseAsync(Slots(3), waits: true);
        var (next, pause) = (Slots(5), TimeSpan.FromSeconds(10));
        for (var waited = pause; await Record.ExceptionAsync(() => UseAsync(next, true)) is not null; waited += pause)
        {
            Assert.True(waited < Idle);
            _clock.Advance(pause);
        }

        Assert.Equal("5", (await _client.GetAsync("/a/slots")).Text);
    }

    [Fact]
    public async Task A_persistent_znode_keeps_its_number_until_it_is_deleted()
    {
        await _client.CreateAsync("/a/slots", "3", new CreateOptions { CreatesParents = true });
        await UseAsync(Slots(3), waits: true);
        _clock.Advance(Idle);
        await Assert.ThrowsAsync<InvalidOperationException>(() => UseAsync(Slots(5), waits: true));

        await _client.DeleteAsync("/a/slots");

        await UseAsync(Slots(5), waits: true);
    }

    private DistributedSemaphore Slots(int leases) => new(_client, "/a/slots", leases);

    private static async Task UseAsync(DistributedSemaphore slots, bool waits)
    {
        await using var lease = waits ? await slots.AcquireAsync() : await slots.TryAcquireAsync();
        Assert.NotNull(lease);
    }
}
