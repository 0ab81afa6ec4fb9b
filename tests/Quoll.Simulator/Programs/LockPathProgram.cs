using System.Text;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Simulator.Programs;

/// <summary>
/// Processes take locks and lead elections on a few paths at a time, and write to those paths: during a hold or without
/// one, plainly or fenced, data or the ACL. The leader looks for unused paths several times a second. No confirmed data
/// or ACL vanishes, no path gets a lasting child, and each path that nobody has written to goes in the end.
/// </summary>
internal sealed class LockPathProgram : IProgram
{
    private const int PathsAtOnce = 3;
    private const long NewPathEvery = 500_000;
    private static readonly AclEntry[] Changed = [.. AclEntry.Open, new(Permissions.Read, "ip", "10.0.0.1")];
    private readonly Simulation _simulation;
    private readonly HashSet<string> _touched = [];
    private readonly HashSet<string> _withData = [];
    private readonly HashSet<string> _withAcl = [];
    private readonly Turns _turns = new();

    public LockPathProgram(Simulation simulation)
    {
        _simulation = simulation;
        foreach (var server in simulation.Servers)
            server.Configure(options => options with { ContainerCheckInterval = 200 });
    }

    public bool MeetsWriteFaults => true;

    // The leader waits that long for the first child of a path.
    public int LastWait => SignedPath.MaxNeverUsed + 25_000;

    public async Task RunAsync(SimProcess process, CancellationToken stop)
    {
        await process.RepeatAsync(async token =>
        {
            var number = (_simulation.Now / NewPathEvery) + _simulation.Random.Next(PathsAtOnce);
            var path = $"/paths/{number}";
            await process.PauseAsync(_simulation.Between(1_000, 300_000), token).ConfigureAwait(false);

            // A third of the paths get no write that lasts.
            var writes = number % 3 != 0;
            if (writes && _simulation.Chance(0.2))
                await WriteAsync(process.Client, path, null).ConfigureAwait(false);
            else
                await HoldAsync(process, path, writes && _simulation.Chance(0.3), token).ConfigureAwait(false);
        }, stop).ConfigureAwait(false);
    }

    public void OnQuiet() => _turns.OnQuiet();

    public IEnumerable<string> Unsettled() => _turns.Missing("does not get a lock");

    public void Verify(FinalTree tree)
    {
        if (_withData.Count + _withAcl.Count == 0 || tree.Creations.All(_touched.Contains))
            _simulation.Report("no path was written to, or all were: the run proves nothing");
        foreach (var path in _withData.Where(path => tree.Value(path) != path))
            _simulation.Report($"the confirmed data of {path} is gone");
        foreach (var path in _withAcl.Where(path => tree.Acl(path)?.SequenceEqual(Changed) != true))
            _simulation.Report($"the confirmed ACL of {path} is gone");
        foreach (var path in tree.Below("/paths").Where(path => path != "/paths" && !_touched.Contains(path)))
            _simulation.Report($"{path} is left, although nobody has written to it");
    }

    private async Task HoldAsync(SimProcess process, string path, bool writes, CancellationToken token)
    {
        var client = process.Client;
        var handle = await (_simulation.Random.Next(3) switch
        {
            0 => new DistributedLock(client, path).AcquireAsync(token).AsTask(),
            1 => new ReadWriteLock(client, path).AcquireReadAsync(token).AsTask(),
            _ => new LeaderElection(client, path).CampaignAsync(token).AsTask(),
        }).ConfigureAwait(false);
        await using var _ = handle.ConfigureAwait(false);
        _turns.Add(process);
        if (writes)
            await WriteAsync(client, path, handle).ConfigureAwait(false);
        await process.PauseAsync(_simulation.Between(1_000, 100_000), token).ConfigureAwait(false);
    }

    private async Task WriteAsync(ZooKeeperClient client, string path, LockHandle? handle)
    {
        _touched.Add(path);
        var data = Encoding.UTF8.GetBytes(path);
        switch (_simulation.Random.Next(5))
        {
            case 0:
                await client.SetAclAsync(path, Changed).ConfigureAwait(false);
                _withAcl.Add(path);
                return;
            case 1:
                // The versions keep a note from replacing the data of another process.
                if ((await client.GetAsync(path).ConfigureAwait(false)).Stat is not { DataLength: 0 } empty)
                    return;
                var note = await client.SetAsync(path, "note", empty.Version).ConfigureAwait(false);
                await client.SetAsync(path, "", note.Version).ConfigureAwait(false);
                return;
            case 2 or 3 when handle is not null:
                await handle.Fenced.SetAsync(path, data).ConfigureAwait(false);
                break;
            default:
                await client.PutAsync(path, data).ConfigureAwait(false);
                break;
        }

        _withData.Add(path);
    }
}
