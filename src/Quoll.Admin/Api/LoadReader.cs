using Quoll.Admin.Shapes;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Server.Loop;
using Quoll.Server.Status;

namespace Quoll.Admin.Api;

/// <summary>The requests of the last seconds, with the paths that the caller may see.</summary>
internal sealed class LoadReader(PeerLoop loop, OtherServers others, Overview overview)
{
    private const int Slice = 64;

    /// <summary>Returns the load of all servers that can be asked.</summary>
    public async Task<LoadAnswer> ReadAsync(int limit, ProvedIdentity[] identities, CancellationToken stop)
    {
        var own = await ReadOwnAsync(limit, identities);
        var (answers, unasked) =
            await others.AskAsync($"load?limit={limit}", identities, PeerJson.Default.LoadAnswer, stop);
        var all = LoadRows.Merge([(overview.OwnName, own), .. answers], limit);

        // An ACL may allow this machine more than the caller.
        var rows = await MapAsync(all.Rows, (about, row) => row with { Path = Shown(row.Path, about, identities) });
        return all with { Rows = rows, Unasked = unasked };
    }

    public async Task<LoadAnswer> ReadOwnAsync(int limit, ProvedIdentity[] identities)
    {
        var samples = await MapAsync(
            loop.Samples.Read(RequestMeter.Now),
            (about, sample) => WithClient(sample, about) with { Path = Shown(sample.Path, about, identities) });
        var server = overview.OwnName;
        var load = LoadRows.Merge([(server, LoadRows.Of(server, samples))], limit);
        return load with { Rows = await MapAsync(load.Rows, WithUser) };
    }

    private static LoadRow WithUser(Introspection about, LoadRow row) =>
        row.Session is not "" && about.ClientOf(Convert.ToInt64(row.Session, 16)) is { } client
            ? row with { User = SessionList.UserOf(client) }
            : row;

    // A program that connects for each request would otherwise be many quiet clients.
    private static RequestSample WithClient(RequestSample sample, Introspection about) =>
        about.ClientOf(sample.Session) is { } client
            ? sample with { Address = ClientReport.AddressOf(client) }
            : sample with { Session = 0 };

    // A client can send any bytes as a path, and a terminal would obey some.
    private static string? Shown(string? path, Introspection about, ProvedIdentity[] identities) => path is null
        ? null
        : string.Concat(new NameGuard(about, identities).Cut(path).Select(each => char.IsControl(each) ? '?' : each));

    // In slices, so that no client waits for it.
    private async Task<List<T>> MapAsync<T>(IEnumerable<T> items, Func<Introspection, T, T> onTurn)
    {
        var all = new List<T>();
        foreach (var slice in items.Chunk(Slice))
        {
            await loop.PostAsync(peer => all.AddRange(slice.Select(item => onTurn(peer.Introspection, item))));
            await Task.Delay(1);
        }

        return all;
    }
}
