using System.Text;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Tests.Docs.BadDays;

/// <summary>An example that follows a znode. It works if it has seen the test's latest value.</summary>
public abstract class ObserverExample(string path) : Example
{
    private int _writes;

    protected string Latest => $"value-{_writes}";

    protected override Reaction On(BadDay day) =>
        day == BadDay.FailingWork ? Reaction.Throws<IOException>() : base.On(day);

    protected override async Task ProvokeAsync()
    {
        _writes++;
        await WriteAsync();
    }

    protected virtual async Task WriteAsync() => await Other.PutAsync(path, Latest);

    protected override Task<bool> IsWorkingAsync() => Task.FromResult(Work.HasUsed(Latest));

    protected void Use(ReadOnlyMemory<byte>? data) => Work.Use(Encoding.UTF8.GetString(data.GetValueOrDefault().Span));
}

public sealed class ZnodeCacheExample() : ObserverExample("/config/limits")
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        await using var cache = new ZnodeCache(client, "/config/limits");
        await cache.Ready.WaitAsync(stop);
        Use(cache.Current?.Data);                       // null if it does not exist
        await foreach (var znode in cache.ObserveAsync(stop))
            Use(znode?.Data);
    }
}

public sealed class TreeCacheExample() : ObserverExample("/config/shop/limit")
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        await using var cache = new TreeCache(client, "/config", new() { MaxDepth = 3 });
        await cache.Ready.WaitAsync(stop);
        var limit = cache.Snapshot.Find("/config/shop/limit");
        await foreach (var change in cache.ObserveAsync(stop))
            Log(change.Kind, change.Path, change.Old?.Data, change.New?.Data);

        void Log(TreeChangeKind kind, string? path, ReadOnlyMemory<byte>? old, ReadOnlyMemory<byte>? now) => Use(now);
    }
}

public sealed class SharedValueExample() : ObserverExample("/config/limits")
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var initial = "1"u8.ToArray();

        long orders = await new DistributedCounter(client, "/orders/count").AddAsync(1, stop);

        var config = new SharedValue(client, "/config/limits", initial);
        await config.UpdateAsync(data => Raise(data), stop);
        await foreach (Znode value in config.ObserveAsync(stop))
            Apply(value.Data);

        static ReadOnlyMemory<byte> Raise(ReadOnlyMemory<byte> limits) => limits;

        void Apply(byte[] limits) => Use(limits);
    }

    protected override Reaction On(BadDay day) =>
        day == BadDay.EarlyStart ? Reaction.Throws<RequestTimeoutException>() : base.On(day);
}

public sealed class GroupExample() : ObserverExample("/group")
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var payload = "a"u8.ToArray();

        var group = new GroupMembership(client, "/group");
        await using var membership = await group.JoinAsync("worker-7", payload, stop);
        await foreach (var members in group.ObserveAsync(stop))
            Show(members.Select(member => member.Id));

        void Show(IEnumerable<string> ids) => ids.ToList().ForEach(Work.Use);
    }

    protected override async Task WriteAsync() => await new GroupMembership(Other, "/group").JoinAsync(Latest);

    protected override async Task<bool> IsWorkingAsync() =>
        await base.IsWorkingAsync() && await HasZnodeBelowAsync("/group");
}

public sealed class WatchStreamExample() : ObserverExample("/config/limits")
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        await using WatchSubscription changes = await client.WatchAsync("/config", WatchMode.PersistentRecursive, stop);
        await foreach (WatchEvent change in changes.WithCancellation(stop))
        {
            if (change.Kind == WatchEventKind.Resync)
                await ReadAllAsync();
            else
                await ReadAsync(change.Path);
        }

        Task ReadAllAsync() => ReadAsync("/config/limits");

        async Task ReadAsync(string path) => Use((await client.TryGetAsync(path, stop))?.Data);
    }

    protected override Reaction On(BadDay day) =>
        day == BadDay.EarlyStart ? Reaction.Throws<RequestTimeoutException>() : base.On(day);
}

public sealed class OneTimeWatchExample() : ObserverExample("/config")
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        await client.TryCreateAsync("/config", cancellationToken: stop);
        Watched<Znode> config = await client.GetAndWatchAsync("/config", stop);
        Use(config.Value.Data);
        WatchEvent change = await config.Watch.Changed.WaitAsync(stop);

        Assert.Equal(Day == BadDay.DeletedPath ? WatchEventKind.Deleted : WatchEventKind.Resync, change.Kind);
    }

    protected override Reaction On(BadDay day) => day switch
    {
        BadDay.EarlyStart => Reaction.Throws<RequestTimeoutException>(),
        BadDay.Expiry or BadDay.Outage or BadDay.DeletedPath => Reaction.Returns,
        _ => base.On(day),
    };

    // A write after the start would use up the watch.
    protected override Task ArrangeAsync() => WriteAsync();

    protected override Task ProvokeAsync() => Task.CompletedTask;
}

public sealed class RegistrationExample : Example
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var (payload, otherPayload) = ("a"u8.ToArray(), "b"u8.ToArray());

        await using var registration = new EphemeralRegistration(client, "/workers/7", payload);
        await registration.WhenRegisteredAsync(stop);
        await registration.UpdateAsync(otherPayload, stop);

        await IdleAsync(stop);
    }

    protected override async Task<bool> IsWorkingAsync() =>
        await HasZnodeBelowAsync("/workers") && (await Other.TryGetAsync("/workers/7"))?.Text == "b";
}

public sealed class RegistryExample : Example
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var registry = new ServiceRegistry(client, "/services");
        await using var listed = await registry.RegisterAsync(
            new() { Name = "orders", Address = "10.0.0.7", Port = 8080 }, stop);
        await listed.UpdateAsync(listed.Instance with { IsEnabled = false }, stop);
        foreach (var instance in await registry.ResolveAsync("orders", stop))
            Use(instance.Address, instance.Port);

        await IdleAsync(stop);

        static void Use(string? address, int? port) =>
            Assert.Fail($"The disabled instance {address}:{port} is listed.");
    }

    protected override async Task<bool> IsWorkingAsync() => await HasZnodeBelowAsync("/services/orders")
        && await new ServiceRegistry(Other, "/services").ResolveAsync("orders") is [];
}
