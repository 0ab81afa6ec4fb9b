using Quoll.Interop.Servers;

namespace Quoll.Interop.Ensembles;

/// <summary>
/// The servers zk1 to zk3, which can move between the places of a network. Their names keep their first addresses, as
/// in a cache that never expires.
/// </summary>
internal sealed class NamedServers(Lan lan, TempDirectory files, Func<int, string[]> settingsOf) : ServerGroup
{
    private const string WithOwnNames =
        """mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/nsswitch" /etc/nsswitch.conf && exec "$@" """;

    private static readonly int[] Ids = [1, 2, 3];
    private readonly Dictionary<int, ServerProcess> _servers = [];

    public ServerProcess this[int id] => _servers[id];

    public async Task StartAsync(ServerKind second = ServerKind.Quoll)
    {
        await File.WriteAllTextAsync(files.File("nsswitch"), "hosts: files\n");
        ResolveOnly(Ids);
        foreach (var id in Ids)
            Create(id, id, id == 2 ? second : ServerKind.Quoll).Begin();
        await UntilServingAsync(Ids);
    }

    public void ResolveOnly(params int[] ids) => File.WriteAllLines(
        files.File("hosts"), ["127.0.0.1 localhost", .. ids.Select(id => $"{lan.PlaceOf(id).Address} zk{id}")]);

    /// <summary>Starts a stopped server with its data at another place.</summary>
    public void BeginAt(int id, int place)
    {
        var old = _servers[id];
        var server = Create(id, place, old.Kind);
        server.CopyData(old);
        server.Begin();
    }

    public Task UntilServingAsync(params int[] ids) => Task.WhenAll(ids.Select(id => this[id].UntilAnswersAsync()));

    private ServerProcess Create(int id, int place, ServerKind kind)
    {
        var program = kind == ServerKind.Quoll ? ServerCommand.QuollProgram : "java";
        string[] wrapped = ["unshare", "--mount", "sh", "-c", WithOwnNames, files.Path, program];
        var server = Own(id, ServerProcess.Create(kind, lan.PlaceOf(place) with { Port = 2181, Program = wrapped }));
        server.Configure(
        [
            "initLimit=20", "syncLimit=10", "quorumListenOnAllIPs=true", .. settingsOf(id),
            .. Ids.Select(each => $"server.{each}=zk{each}:2888:3888"),
        ]);
        return _servers[id] = server;
    }
}
