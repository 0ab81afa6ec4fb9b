using Quoll.Core.Quorum;
using Quoll.Simulator.Clients;

namespace Quoll.Simulator.Operators;

/// <summary>
/// An operator edits files, starts servers alone, empties disks and puts back old copies, on seven machines whose
/// clients write all the time. A third of the runs have only careful edits and no faults. Histories may diverge, so
/// the rules for a single history do not apply, but those of <see cref="WriteChecks"/> always do.
/// </summary>
public sealed class OperatorRun
{
    private const int Machines = 7;

    private readonly Simulation _simulation;
    private readonly Site _site;
    private readonly bool _isCareful;
    private readonly bool _losesLockAlone;

    public OperatorRun(int seed)
    {
        _simulation = new Simulation(seed, Machines) { HasOperator = true };
        _isCareful = seed % 3 == 0;
        _losesLockAlone = seed % 6 == 1 && !_simulation.Traits.OtherMakes;
        _site = new Site(_simulation) { HasFaults = !_isCareful && seed % 2 == 0 };
    }

    /// <summary>The events of the run, one line each.</summary>
    public IReadOnlyList<string> Trace => _simulation.Trace;

    /// <inheritdoc cref="Simulation.Reached"/>
    public IReadOnlySet<Enum> Reached => _simulation.Reached;

    /// <inheritdoc cref="SentBytes"/>
    public ulong Hash => _simulation.Sent.Hash;

    /// <summary>The number of writes that servers have confirmed.</summary>
    public int Confirmed => _site.Checks.Confirmed;

    /// <summary>The number of commands that the operator ran because a log named them.</summary>
    public int Commands => _site.Commands;

    /// <summary>Returns the violations.</summary>
    public IReadOnlyList<string> Run()
    {
        _site.Begin(AnyList(keeps: null));
        if (_losesLockAlone)
            LoseLockAlone();
        Action[] steps = _isCareful ? [EditCarefully] : [Edit, Edit, StartAlone, EmptyDisks, PutBackCopies, ForceShrink];
        for (var left = _simulation.Random.Next(1, 4); left > 0 && _simulation.Violations.Count == 0; left--)
        {
            steps[_simulation.Random.Next(steps.Length)]();
            if (_simulation.Chance(0.6))
                _site.Settle();
        }

        if (!_isCareful && _simulation.Chance(0.4))
            RejoinNeedlessly();

        // The machines that were removed return as observers, so that no write stays out of sight.
        var outside = _simulation.Servers.Select(server => server.Id).Except(_site.List.Members.Keys);
        _site.List = ConfigOf(_site.List.Voters, [.. _site.List.Members.Keys.Except(_site.List.Voters), .. outside]);
        _site.StopAll();
        _simulation.AreAllQuoll = true;
        _site.Settle();
        _site.AlignTrees();
        _site.Checks.CheckEnd(mustServeAll: _isCareful);
        if (_isCareful && Commands > 0)
            _simulation.Report("a careful edit needed a command");
        return _simulation.Violations;
    }

    private static EnsembleConfig ConfigOf(
        IEnumerable<long> voters, IEnumerable<long> observers, string host = "host") =>
        new([.. voters.Select(id => LineOf(id, host, false)), .. observers.Select(id => LineOf(id, host, true))]);

    private static Member LineOf(long id, string host, bool observes) =>
        new(id, [new MemberAddress($"{host}{id}", 2888, 3888)], observes, null, 2181);

    private List<SimServer> Shuffled(IEnumerable<SimServer> servers) => [.. servers.OrderBy(_ => _simulation.Random.Next())];

    private List<SimServer> Some(int least = 1) =>
        [.. Shuffled(_site.Members).Take(_simulation.Random.Next(least, _site.List.Members.Count + 1))];

    // Any servers in any roles, under either name. Sometimes the first voter counts twice.
    private EnsembleConfig AnyList(IEnumerable<long>? keeps)
    {
        var drawn = Shuffled(_simulation.Servers).Take(_simulation.Random.Next(1, Machines + 1));
        var ids = drawn.Select(server => server.Id).Union(keeps ?? []).ToList();
        var voters = ids.Where((_, index) => index == 0 || _simulation.Chance(0.75)).ToList();
        var list = ConfigOf(voters, ids.Except(voters), _simulation.Chance(0.8) ? "host" : "machine");
        return _simulation.Chance(0.85) ? list : new EnsembleConfig(
            list.Members.Values, voters.ToDictionary(id => id, _ => 1L), new Dictionary<long, long> { [voters[0]] = 2 });
    }

    // The steps of change-members.md: the new list names the leader, which restarts last. If that loses its vote, or its
    // quorum in a restart, the new voters may elect another, so the clients stop writing first.
    private void EditCarefully()
    {
        var leader = _simulation.Ledger.Leader()!;
        var before = _site.List;
        _site.List = AnyList(keeps: [leader.Id]);
        _site.Say("edits carefully");
        var losesQuorum = before.Voters.Any(id => id != leader.Id && !before.Verifier.IsQuorum([.. before.Voters.Except([id])]));
        if (losesQuorum || !_site.List.Voters.Contains(leader.Id))
            _site.StopWrites();
        var servers = Shuffled(_site.Members).OrderBy(server => before.Members.ContainsKey(server.Id));
        foreach (var server in servers.Where(server => server != leader))
        {
            _site.Restart(server, _site.List);
            _site.WaitFor([server]);
        }

        _site.StopRemoved();
        _site.Restart(leader, _site.List);
        _site.Settle();
        _site.ResumeWrites();
    }

    // Any list, in any order, without waiting. The operator may stop halfway, and go back.
    private void Edit()
    {
        var before = _site.List;
        _site.List = AnyList(keeps: null);
        _site.Say("edits");
        if (_simulation.Chance(0.3))
            _site.StopRemoved();
        var goesBack = _simulation.Chance(0.25);
        foreach (var server in goesBack ? Some() : Shuffled(_site.Members))
        {
            _site.Restart(server, _site.List);
            _site.Pass();
        }

        if (goesBack)
            _site.List = before;
    }

    // With no client, with sessions only, or with writes; as a standalone server, or as the only voter.
    private void StartAlone()
    {
        var servers = _simulation.Chance(0.8) ? Some()[..1] : Some();
        foreach (var server in servers)
        {
            _site.Say($"starts {server.Id} alone");
            var use = (ClientUse)_simulation.Random.Next(3);
            _site.Restart(server, _simulation.Chance(0.5) ? null : ConfigOf([server.Id], []), use);
        }

        _site.Pass();
        RestartAll(servers);
        if (_simulation.Ledger.Leader() is { } leader && _simulation.Chance(0.7))
            RestartAll([leader]);
    }

    // A session expires on a member that runs alone, and a client sees its lock deleted, without any write. That
    // server must never serve the session again, unless the operator gives its history up by a command, or the others
    // have formed a quorum without it, in which the session never ended (I14).
    private void LoseLockAlone()
    {
        var survivor = Some()[0];
        var holder = new DyingClient(_simulation, survivor);
        _simulation.RunUntil(() => holder.IsDead, DyingClient.Timeout);
        _site.StopAll();
        _site.Say($"starts {survivor.Id} alone, until {holder.Path} is deleted");
        _site.Restart(survivor, _simulation.Chance(0.5) ? null : ConfigOf([survivor.Id], []), ClientUse.None);
        _simulation.Run(_simulation.Random.Next(2 * DyingClient.Timeout));
        var rival = new SteadyClient(_simulation, DyingClient.Timeout, survivor) { Path = holder.Path };
        rival.Begin();
        if (!_simulation.RunUntil(() => rival.HasSeenNoZnode, 5 * DyingClient.Timeout))
            _simulation.Report($"server {survivor.Id} runs alone, and keeps the lock of a dead client");
        rival.Stop();
        if (_simulation.Chance(0.5))
            survivor.Crash();
        var (commands, isSettled) = (Commands, false);
        Watch();
        RestartAll(Shuffled(_site.Members));
        _site.Settle();
        isSettled = true;

        void Watch()
        {
            if (isSettled || Commands > commands || _site.Members.Any(LeadsWithoutSurvivor))
                return;
            if (survivor.ServesChanges && survivor.Peer!.HasSession(holder.Session))
                _simulation.Report($"session 0x{holder.Session:x} returns after a client has seen its lock deleted");
            _simulation.After(10_000, Watch);
        }

        // A survivor that joins a quorum first removes quoll.alone, and raises the epoch above that of its run.
        bool LeadsWithoutSurvivor(SimServer server) => server is { ServesChanges: true, Peer.LeadsInEpoch: { } epoch }
            && server != survivor && (epoch < Core.Zab.Epochs.SkippedForOtherVoters || IsStillAlone());

        bool IsStillAlone() =>
            survivor.Disk.Paths.Any(path => path.EndsWith(Storage.MemberNotes.Alone, StringComparison.Ordinal));
    }

    private void RejoinNeedlessly()
    {
        _site.Settle();
        if (_simulation.Ledger.Leader() is { } leader && Shuffled(_site.Members.Except([leader])) is [var server, ..])
            _site.Rejoin(server, leader.Id);
    }

    private void EmptyDisks()
    {
        var servers = Some();
        _site.Say($"empties {string.Join(", ", servers.Select(server => server.Id))}");
        if (_simulation.Chance(0.5))
            _site.StopAll();
        foreach (var server in servers)
            _site.ReplaceDisk(server, []);
        RestartAll(servers);
    }

    // Each server gets an earlier copy of its own disk, or of that of another server.
    private void PutBackCopies()
    {
        var servers = Some();
        var copies = servers.ConvertAll(server => _site.CopyDisk(_simulation.Chance(0.7) ? server : servers[0]));
        RestartAll(servers);
        _site.Say($"puts back copies on {string.Join(", ", servers.Select(server => server.Id))}");
        foreach (var (server, copy) in servers.Zip(copies))
            _site.ReplaceDisk(server, copy);
        RestartAll(servers);
    }

    // The lost side may hold more elections, and confirm writes, before it fails.
    private void ForceShrink()
    {
        var survivors = Some();
        var lost = _site.Members.Except(survivors).ToList();
        _site.Say($"shrinks to {string.Join(", ", survivors.Select(server => server.Id))}");
        survivors.ForEach(_site.Stop);
        var use = _simulation.Chance(0.7) ? ClientUse.Sessions : ClientUse.Writes;
        for (var left = _simulation.Random.Next(3); left > 0; left--)
        {
            lost.ForEach(server => _site.Restart(server, _site.List, use));
            _site.Pass();
        }

        lost.ForEach(_site.Stop);
        var shrunk = ConfigOf(survivors.Select(server => server.Id), []);
        survivors.ForEach(server => _site.Restart(server, shrunk));
        _site.WaitFor(survivors);
        RestartAll(Shuffled(_site.Members));
    }

    private void RestartAll(List<SimServer> servers)
    {
        foreach (var server in servers)
        {
            _site.Restart(server, _site.List.Members.ContainsKey(server.Id) ? _site.List : server.Options.Ensemble);
            _site.Pass();
        }
    }
}
