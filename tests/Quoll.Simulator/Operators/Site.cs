using Quoll.Core;
using Quoll.Core.Quorum;
using Quoll.Simulator.Clients;
using Quoll.Storage;

namespace Quoll.Simulator.Operators;

/// <summary>The activity of a server's client.</summary>
internal enum ClientUse
{
    None,
    Sessions,
    Writes,
}

/// <summary>The machines of an operator, each with a client, and what the operator can do to them.</summary>
internal sealed class Site(Simulation simulation)
{
    private const int Timeout = 40_000;
    private static readonly DiskEffectKind[] Effects = Enum.GetValues<DiskEffectKind>();

    private readonly Dictionary<SimServer, Scribe> _scribes = [];
    private int _clients;
    private bool _areWritesStopped;

    public WriteChecks Checks { get; } = new(simulation);

    /// <summary>The list that the operator wants.</summary>
    public EnsembleConfig List { get; set; } = simulation.Config;

    public IEnumerable<SimServer> Members => List.Members.Keys.Order().Select(simulation.ServerOf);

    /// <summary>Servers crash, and the network fails, while the operator works.</summary>
    public bool HasFaults { get; init; }

    public int Commands { get; private set; }

    public void Say(string what) => simulation.Say($"the operator {what}; the list is {List.Summary}");

    public void Begin(EnsembleConfig list)
    {
        List = list;
        Say("begins");
        Settle();
    }

    /// <summary>Stops a server in order. With faults, it may be killed or lose power instead.</summary>
    public void Stop(SimServer server)
    {
        if (_scribes.Remove(server, out var scribe))
            scribe.Stop();
        if (server.Peer is null)
            return;
        if (HasFaults && simulation.Chance(0.3))
        {
            server.Crash();
            return;
        }

        server.Do(peer => peer.OnStopping());
        simulation.RunUntil(() => server.Peer is null || !server.Lanes.DelaysStop, Timeout);
        server.Kill();
    }

    public void StopAll() => simulation.Servers.ToList().ForEach(Stop);

    public void StopRemoved() => simulation.Servers.Except(Members).ToList().ForEach(Stop);

    /// <param name="server">The server.</param>
    /// <param name="list">Its ensemble configuration; null for a standalone server.</param>
    /// <param name="use">What its client does.</param>
    public void Restart(SimServer server, EnsembleConfig? list, ClientUse use = ClientUse.Writes)
    {
        Stop(server);
        server.Configure(options => options with { Ensemble = list });
        if (simulation.Traits.OtherMakes && simulation.Chance(0.2))
            server.LoseRecord();
        if (TryStart(server) && use != ClientUse.None)
            StartClient(server, writes: use == ClientUse.Writes && !_areWritesStopped);
    }

    public void StopWrites()
    {
        _areWritesStopped = true;
        foreach (var server in _scribes.Keys.ToList())
            StartClient(server, writes: false);
        simulation.Run(200);
    }

    public void ResumeWrites()
    {
        _areWritesStopped = false;
        foreach (var server in _scribes.Keys.ToList())
            StartClient(server, writes: true);
        Run(simulation.Random.Next(1_500));
    }

    /// <summary>Stops a server, and returns its files.</summary>
    public Dictionary<string, byte[]> CopyDisk(SimServer server)
    {
        Stop(server);
        return server.Disk.Paths.ToDictionary(path => path, server.Disk.Get);
    }

    /// <summary>Stops a server, and puts these files in place of its own.</summary>
    public void ReplaceDisk(SimServer server, Dictionary<string, byte[]> files)
    {
        Stop(server);
        Checks.CheckDisks();
        server.ReplaceFiles(files);
        Checks.OnDiskReplaced(server);
    }

    /// <summary>Lets some time pass, perhaps with a fault.</summary>
    public void Pass()
    {
        if (HasFaults && simulation.Chance(0.6))
            Harm(simulation.Servers[simulation.Random.Next(simulation.Servers.Count)]);
        Run(simulation.Random.Next(2_500));
        Mend();
    }

    /// <summary>Waits until the servers serve. Some cannot before later steps, so only a history on its way extends the wait.</summary>
    public void WaitFor(IReadOnlyList<SimServer> servers)
    {
        simulation.RunUntil(Serve, 3_000);
        if (simulation.Network.CarriesHistory)
        {
            simulation.RunUntil(() => !simulation.Network.CarriesHistory, Timeout);
            simulation.RunUntil(Serve, 3_000);
        }

        Run(simulation.Random.Next(500));

        bool Serve() => servers.All(server => server.ServesChanges);
    }

    /// <summary>Gives all servers the list, and runs the commands that their logs name, until all serve one tree.</summary>
    public void Settle()
    {
        Mend();
        StopRemoved();
        foreach (var server in Members.Where(server => server.Peer is null || server.Options.Ensemble != List))
            Restart(server, List);
        for (var left = 3 * List.Members.Count; left > 0 && !AllServe(); left--)
        {
            if (!simulation.RunUntil(() => AllServe() || InConflict() is not null, Timeout))
                break;
            if (InConflict() is { } server)
                Rejoin(server, server.Peer!.Introspection.Conflict!.From);
        }

        if (!AllServe() && simulation.Violations.Count == 0)
            simulation.Report("the files agree, but not all servers serve, and no log names a command");
        Run(simulation.Random.Next(200, 1_500));
    }

    /// <summary>Runs the command on each server whose log says that its tree or its history differs from its leader's.</summary>
    public void AlignTrees()
    {
        for (var left = List.Members.Count; left > 0; left--)
        {
            simulation.RunUntil(() => Checks.AreEqual() || (WithOtherTree() ?? InConflict()) is not null, Timeout / 2);
            if ((WithOtherTree() ?? InConflict()) is { } server)
                Rejoin(server, server.HasOtherTreeThan ?? server.Peer!.Introspection.Conflict!.From);
        }
    }

    // A leader without a table may have continued another history in this log. To a standalone server, that looks like a missing file.
    private bool TryStart(SimServer server)
    {
        try
        {
            server.Start();
            return true;
        }
        catch (StorageException e)
        {
            simulation.Say($"{server.Id} refuses to start: {e.Message}");
            if (server.Options.Ensemble is not null || !server.HasSeenWrongDigest)
                simulation.Report($"server {server.Id} refuses to start: {e.Message}");
            return false;
        }
    }

    private void StartClient(SimServer server, bool writes)
    {
        _scribes.GetValueOrDefault(server)?.Stop();
        var scribe = _scribes[server] = new Scribe(simulation, server, $"s{server.Id}-{++_clients}", rest: 100_000)
        {
            Writes = writes,
            OnAcknowledged = (path, _) => Checks.OnConfirmed(server, path),
        };
        scribe.Begin();
    }

    private bool AllServe() => Members.All(server => server.ServesChanges) && simulation.Ledger.Leader() is not null;

    private SimServer? InConflict() => Members.FirstOrDefault(server => server.Peer?.Introspection.Conflict is not null);

    private SimServer? WithOtherTree() => Members.FirstOrDefault(server => server.HasOtherTreeThan is not null);

    public void Rejoin(SimServer server, long from)
    {
        Say($"runs rejoin on {server.Id} from {from}");
        Commands++;
        Checks.OnRejoin(server);
        var isStopped = simulation.Chance(0.5);
        if (isStopped)
            Stop(server);
        server.RequestRejoin(from);
        if (isStopped)
            Restart(server, List);
        simulation.RunUntil(() => server.ServesChanges, Timeout / 4);
        if (!List.Voters.Contains(from) && simulation.Ledger.Leader() is null && List.Voters.Count > 1)
            Rejoin(server, List.Voters.First(voter => voter != server.Id));
    }

    private void Run(int milliseconds)
    {
        simulation.Run(milliseconds);
        Checks.CheckTrees();
    }

    private void Harm(SimServer server)
    {
        var others = simulation.Servers.Where(_ => simulation.Chance(0.5)).ToList();
        if (simulation.Chance(0.5))
            server.Lanes.CrashIn = Effects[simulation.Random.Next(Effects.Length)];
        else
            others.ForEach(one => simulation.Network.Part(one, simulation.Servers.Except(others)));
    }

    private void Mend()
    {
        if (!HasFaults)
            return;
        simulation.Network.Heal();
        foreach (var server in simulation.Servers)
        {
            server.Lanes.CrashIn = null;
            server.Disk.WritesLeft = server.Disk.SyncsLeft = server.Disk.NamesLeft = null;
            if (_scribes.ContainsKey(server))
                server.Start();
        }
    }
}
