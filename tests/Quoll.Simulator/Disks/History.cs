using Quoll.Simulator.Clients;
using Quoll.Storage;

namespace Quoll.Simulator.Disks;

/// <summary>
/// The first part of a <see cref="DiskRun"/>: an ensemble confirms writes and changes its leader, while copies are
/// taken. Then its servers stop, and each gets its <see cref="DiskState"/>.
/// </summary>
internal sealed class History(Simulation simulation, IReadOnlyDictionary<SimServer, DiskState> states)
{
    private const int Stages = 4;
    private const int Timeout = 30_000;

    private readonly Dictionary<SimServer, Dictionary<string, byte[]>> _copies = [];
    private readonly HashSet<SimServer> _stopped = [];
    private int _filesToCopy;

    /// <summary>The path and the zxid of each confirmed write.</summary>
    public Dictionary<string, long> Confirmed { get; } = [];

    /// <param name="keepsIntactRunning">The servers with an intact disk do not stop.</param>
    public void Write(bool keepsIntactRunning)
    {
        var scribes = simulation.Servers.Select(StartWithClient).ToList();
        if (!simulation.RunUntil(() => simulation.Servers.All(server => server.ServesChanges), Timeout))
            simulation.Report("the first start fails");
        var stages = simulation.Servers.ToLookup(_ => simulation.Random.Next(Stages));
        for (var stage = 0; stage < Stages; stage++)
            RunStage(stages[stage]);
        simulation.RunUntil(() => _filesToCopy == 0, Timeout);
        simulation.Run(simulation.Random.Next(1_500));

        var losesPower = simulation.Chance(0.3);
        if (!losesPower)
        {
            scribes.ForEach(scribe => scribe.Stop());
            simulation.Run(100);
        }

        var stopping = simulation.Servers.Where(server => !keepsIntactRunning || states[server] != DiskState.Intact);
        foreach (var server in stopping)
            Stop(server, losesPower);
        scribes.ForEach(scribe => scribe.Stop());
        foreach (var server in simulation.Servers)
            ChangeDisk(server);
    }

    private Scribe StartWithClient(SimServer server)
    {
        server.Start();
        var scribe = new Scribe(simulation, server, $"s{server.Id}-1", rest: 150_000)
        {
            OnAcknowledged = Confirmed.Add,
        };
        scribe.Begin();
        return scribe;
    }

    // A leader that is cut off logs writes that are never committed, and a copy of its disk has them.
    private void RunStage(IEnumerable<SimServer> due)
    {
        simulation.Run(simulation.Random.Next(200, 1_500));
        var leader = simulation.Chance(0.25) ? simulation.Ledger.Leader() : null;
        if (leader is not null)
        {
            simulation.Network.Part(leader, simulation.Servers.Except([leader]));
            simulation.Run(200);
        }

        foreach (var server in due)
            LeaveBehind(server);
        if (leader is null)
            return;
        leader.Crash();
        simulation.Network.Heal();
        simulation.Run(simulation.Random.Next(500));
        if (!_stopped.Contains(leader))
            leader.Start();
    }

    private void LeaveBehind(SimServer server)
    {
        if (states[server] == DiskState.Lagging)
        {
            _stopped.Add(server);
            Stop(server, losesPower: simulation.Chance(0.5));
        }
        else if (states[server] == DiskState.OlderCopy)
        {
            simulation.Say($"the disk of {server.Id} is copied");
            _copies[server] = server.Disk.Paths.ToDictionary(path => path, server.Disk.Get);
        }
        else if (states[server] == DiskState.FileByFileCopy)
        {
            CopyFileByFile(server);
        }
    }

    // As cp and tar do: the names are listed once, in no particular order.
    private void CopyFileByFile(SimServer server)
    {
        var copy = _copies[server] = [];
        foreach (var path in server.Disk.Paths.ToList())
        {
            _filesToCopy++;
            simulation.After(simulation.Between(0, 2_500_000), () =>
            {
                _filesToCopy--;
                simulation.Say($"{path} of {server.Id} is copied");
                if (server.Disk.Paths.Contains(path))
                    copy[path] = server.Disk.Get(path);
            });
        }
    }

    private void Stop(SimServer server, bool losesPower)
    {
        if (losesPower)
        {
            server.Crash();
            return;
        }

        server.Do(peer => peer.OnStopping());
        simulation.RunUntil(() => server.Peer is null || !server.Lanes.DelaysStop, Timeout);
        server.Kill();
    }

    private void ChangeDisk(SimServer server)
    {
        switch (states[server])
        {
            case DiskState.Empty:
                server.ReplaceFiles([]);
                break;
            case DiskState.OlderCopy or DiskState.FileByFileCopy:
                server.ReplaceFiles(_copies[server]);
                break;
            case DiskState.ShortLog when DataFiles.Logs(server.Disk, server.LogDirectory) is [.., var newest]:
                var bytes = server.Disk.Get(newest.Path);
                var used = bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
                server.Disk.Put(newest.Path, bytes[..simulation.Random.Next(used)]);
                break;
            case DiskState.NoLog:
                server.Delete(server.LogDirectory, name => name.StartsWith("log.", StringComparison.Ordinal));
                break;
        }
    }
}
