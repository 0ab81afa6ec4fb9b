using System.Text;
using Quoll.Client;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>A server's data is deleted, and the same steps store another value under the same zxids.</summary>
public sealed class ReplacedDataTests
{
    private readonly TestClock _clock = new();

    [Fact]
    public async Task Caches_and_shared_values_report_the_new_value()
    {
        await using var first = await StartWithAsync("old");
        _clock.Advance(TimeSpan.FromSeconds(1));
        await using var second = await StartWithAsync("new");
        var current = first;
        await using var client = first.CreateClient(
            options => options with { Connect = (host, port, token) => current.ConnectAsync(host, port, token) });
        await using var cache = new ZnodeCache(client, "/value");
        await using var tree = new TreeCache(client, "/value");
        var values = new SharedValue(client, "/value").ObserveAsync().GetAsyncEnumerator();
        Assert.True(await values.MoveNextAsync());
        var before = values.Current.Stat;
        var next = values.MoveNextAsync().AsTask();
        _clock.Advance(TimeSpan.Zero);

        current = second;
        await first.Servers[0].CrashAsync();
        _clock.Advance(TimeSpan.FromMinutes(2));

        Assert.True(cache.IsFresh);
        Assert.Equal("new", Encoding.UTF8.GetString(cache.Current!.Value.Data));
        Assert.Equal("new", Encoding.UTF8.GetString(tree.Snapshot.Root!.Data.Span));
        Assert.True(next.IsCompletedSuccessfully);
        Assert.Equal("new", Encoding.UTF8.GetString(values.Current.Data));
        Assert.Equal((before.Czxid, before.Mzxid), (values.Current.Stat.Czxid, values.Current.Stat.Mzxid));
    }

    private async Task<TestEnsemble> StartWithAsync(string value)
    {
        var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        await using var client = zk.CreateClient();
        await client.CreateAsync("/value", value);
        return zk;
    }
}
