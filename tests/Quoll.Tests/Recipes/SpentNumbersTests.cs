using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>Locks whose parent has used up its sequence numbers: servers then give each new znode the number 2147483647.</summary>
public sealed class SpentNumbersTests : IAsyncLifetime
{
    private const string Path = "/nightly";
    private TestEnsemble _zk = null!;
    private ZooKeeperClient _one = null!;
    private ZooKeeperClient _two = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _zk = await Ensembles.StartAsync();
        _one = Connect();
        _two = Connect();
    }

    public async ValueTask DisposeAsync()
    {
        await _one.DisposeAsync();
        await _two.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Theory]
    [InlineData(int.MaxValue - 1)]
    [InlineData(int.MaxValue)]
    public async Task A_lock_has_one_holder_after_the_last_number(int next)
    {
        await _one.CreateAsync(Path, "kept"u8.ToArray(), cancellationToken: Token);
        await _zk.SetSequenceAsync(Path, next, Token);

        var first = await new DistributedLock(_one, Path).AcquireAsync(Token);
        Assert.Null(await new DistributedLock(_two, Path).TryAcquireAsync(default, Token));
        Assert.Null(await new DistributedLock(_two, Path).TryAcquireAsync(TimeSpan.FromMilliseconds(50), Token));
        var waiting = new DistributedLock(_two, Path).AcquireAsync(Token).AsTask();
        Assert.False(waiting.IsCompleted);
        await first.DisposeAsync();

        await using var second = await waiting.WaitAsync(TimeSpan.FromSeconds(30), Token);
        Assert.Contains("-lock-000000000", second.Path, StringComparison.Ordinal);
        Assert.Equal("kept"u8.ToArray(), (await _one.GetAsync(Path, Token)).Data);
    }

    // While earlier creates are under way, a server counts on from 2147483647 to -2147483648. The next one gets 2147483647 again.
    [Fact]
    public async Task A_lock_does_not_keep_a_number_that_has_wrapped()
    {
        await _one.CreateAsync(Path, cancellationToken: Token);
        await _zk.SetSequenceAsync(Path, int.MaxValue, Token);
        _zk.Faults.StallDisk(_zk.Servers[0]);
        var sent = _zk.Faults.Messages;

        var before = _one.CommitAsync(new Transaction().Create($"{Path}/a").Delete($"{Path}/a"), Token);
        var acquiring = new DistributedLock(_one, Path).AcquireAsync(Token);
        await _zk.Faults.WaitForMessagesAsync(sent + 3, Token);
        _zk.Faults.Heal();

        await before;
        await using var held = await acquiring;
        Assert.EndsWith("-lock-0000000000", held.Path, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_last_number_does_not_overtake_a_holder_whose_number_has_wrapped()
    {
        await _one.CreateAsync(Path, cancellationToken: Token);
        await _one.CreateAsync($"{Path}/_c_{Guid.NewGuid()}-lock-{int.MinValue}", cancellationToken: Token);
        await _zk.SetSequenceAsync(Path, int.MaxValue, Token);

        Assert.Null(await new DistributedLock(_two, Path).TryAcquireAsync(default, Token));
    }

    [Fact]
    public async Task A_client_that_may_not_replace_the_parent_is_told_so()
    {
        await using var owner = Connect(options => options with { Credentials = [Credential.Digest("owner", "secret")] });
        AclEntry[] acl = [.. AclEntry.Creator, new(Permissions.All & ~Permissions.Admin, "world", "anyone")];
        await owner.CreateAsync(Path, default, new CreateOptions { Acl = acl }, Token);
        await _zk.SetSequenceAsync(Path, int.MaxValue, Token);

        var refused = await Assert.ThrowsAsync<NoAuthException>(async () => await new DistributedLock(_one, Path).AcquireAsync(Token));

        Assert.Contains("has used up its 2^31 sequence numbers", refused.Message, StringComparison.Ordinal);
        Assert.Empty((await _one.GetChildrenAsync(Path, Token)).Names);
    }

    private ZooKeeperClient Connect(Func<ZooKeeperClientOptions, ZooKeeperClientOptions>? configure = null)
    {
        var options = new ZooKeeperClientOptions { ConnectionString = _zk.ConnectionString, Connect = _zk.ConnectAsync };
        return new ZooKeeperClient(configure?.Invoke(options) ?? options);
    }
}
