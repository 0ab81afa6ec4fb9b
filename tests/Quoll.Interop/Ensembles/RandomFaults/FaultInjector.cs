using System.Diagnostics;
using Quoll.Interop.Embedded;
using Quoll.Interop.Exchange;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Ensembles.RandomFaults;

/// <summary>Causes faults in an ensemble that has one observer.</summary>
internal sealed class FaultInjector(EnsembleRun ensemble, Lan lan, FaultyDisk[] disks, Action<string> note)
{
    public static readonly string[] Settings = ["snapCount=3000", "reconfigEnabled=true"];

    /// <summary>That of <see cref="Timeouts.Shipped"/>.</summary>
    public static readonly TimeSpan SyncLimit = TimeSpan.FromSeconds(10);

    /// <inheritdoc cref="SyncLimit"/>
    public static readonly TimeSpan InitLimit = TimeSpan.FromSeconds(20);

    private const string Drop = "drop";
    private const string Reset = "reject with tcp reset";
    private const string Recovered = " ms) and replayed ";
    private const int JavaAfterSigterm = 143;

    private IEnumerable<int> Numbers => Enumerable.Range(1, ensemble.Servers.Count);

    /// <summary>
    /// Apache's server has no lease link, takes no part in handovers, and exits on a full disk. Only the current
    /// program promises to lose no write with a damaged log.
    /// </summary>
    public bool IsPossible(Fault fault, int observer) => fault.Kind switch
    {
        FaultKind.LossOnLeaseLink or FaultKind.ResetOfLeaseLink => IsQuoll(fault.Leader) && IsQuoll(fault.Learner),
        FaultKind.FullDisk => IsQuoll(fault.Victim),
        FaultKind.Handover when fault.Victim == fault.Leader || fault.Victim == observer => false,
        FaultKind.Handover => IsQuoll(fault.Leader) && IsQuoll(fault.Victim) && HasQuorumOfQuoll(observer),
        FaultKind.Reconfig => fault.Victim != observer,
        _ when fault.DamagesLog => IsCurrent(fault.Victim),
        _ => true,
    };

    public async Task<ActiveFault> BeginAsync(Fault fault, Random random)
    {
        var (number, victim) = (fault.Victim, ensemble[fault.Victim]);
        var others = Numbers.Where(other => other != number).ToList();
        var input = others.ConvertAll(other => Way(other, number));
        var output = others.ConvertAll(other => Way(number, other));
        AssertRuns(victim);
        return fault.Kind switch
        {
            FaultKind.Kill => Kill([victim]),
            FaultKind.KillOfAll => Kill([.. ensemble.Servers]),
            FaultKind.Stop => await StopAsync(victim),
            FaultKind.Pause => Pause(victim),
            FaultKind.Isolation => Filter(Drop, [.. input, .. output]),
            FaultKind.PulledCable => Unplug(number),
            FaultKind.LossOfInput => Filter(Drop, input),
            FaultKind.LossOfOutput => Filter(Drop, output),
            FaultKind.LossInPair => Filter(Drop, [Way(number, fault.Partner)]),
            FaultKind.PartialLoss =>
                Filter(Drop, others.ConvertAll(other => Way(number, other, "numgen random mod 100 lt 30"))),
            FaultKind.LossOnMainLink => FilterLink(Drop, fault, link: 0),
            FaultKind.LossOnLeaseLink => FilterLink(Drop, fault, link: 1),
            FaultKind.ResetOfMainLink => FilterLink(Reset, fault, link: 0),
            FaultKind.ResetOfLeaseLink => FilterLink(Reset, fault, link: 1),
            FaultKind.StalledDisk => disks[number - 1].Stall(),
            FaultKind.FullDisk => disks[number - 1].Fill(victim),
            FaultKind.Handover => await HandOverAsync(number),
            FaultKind.Reconfig => await MakeObserverAsync(number),
            FaultKind.FrozenClient => new ActiveFault(await FrozenClient.TryAsync(ensemble, victim, note)),
            _ when fault.DamagesLog => await DamageLogAsync(fault, random),
            _ => throw new UnreachableException(),
        };
    }

    public void AssertRuns(ServerProcess server) =>
        Assert.True(server.Runs, $"server {ensemble.NumberOf(server)} has exited by itself");

    private bool IsQuoll(int number) => ensemble[number].Kind == ServerKind.Quoll;

    private bool IsCurrent(int number) =>
        IsQuoll(number) && (ensemble[number].Place.Program ?? Application.Program) == Application.Program;

    private bool HasQuorumOfQuoll(int observer) =>
        2 * Numbers.Except([observer]).Count(IsQuoll) > ensemble.Servers.Count - 1;

    // Kill returns when the process has ended.
    private ActiveFault Kill(List<ServerProcess> servers)
    {
        servers.ForEach(AssertRuns);
        servers.ForEach(server => server.Kill());
        return new ActiveFault(hasEffect: true, () => servers.ForEach(server => server.Begin()));
    }

    private static async Task<ActiveFault> StopAsync(ServerProcess server)
    {
        // An embedded server can serve before its host has started, and .NET fails a start that SIGTERM interrupts.
        if (server.Place.Program == Application.Program)
            await server.TryCallAsync("/ready");
        var code = await server.StopAsync();
        Assert.True(code == (server.Kind == ServerKind.Quoll ? 0 : JavaAfterSigterm), $"a stop ended with {code}");
        return new ActiveFault(hasEffect: true, server.Begin);
    }

    // Suspend returns when the kernel shows all threads as stopped.
    private static ActiveFault Pause(ServerProcess server)
    {
        server.Suspend();
        return new ActiveFault(hasEffect: true, server.Resume);
    }

    // The server starts again at once, so that a second fault can meet it before it has caught up. No guarantee covers
    // its writes of the last second. A later write through each other server therefore proves that all have them.
    private async Task<ActiveFault> DamageLogAsync(Fault fault, Random random)
    {
        var (server, disk) = (ensemble[fault.Victim], disks[fault.Victim - 1]);
        server.Kill();
        await Task.WhenAll(ensemble.Running.Select(other => LockLoad.AskAsync(other, Ask.SetData("/", ""))));
        var damage = LogDamage.Choose(disk.VersionDirectory, random);
        damage?.Apply(fault.Kind, random);
        note($"damaged: {damage?.ToString() ?? "nothing, because a snapshot has all records"}");
        var before = Count(Recovered);
        server.Begin();
        await server.UntilAsync("it has read its log, or has exited", () => !server.Runs || Count(Recovered) > before);
        if (!server.Runs)
        {
            await server.EndAsync();
            var isRefusal = fault.Kind != FaultKind.CutLog && damage is not null && Count($"{damage.Log}: offset") > 0;
            Assert.True(isRefusal, $"server {fault.Victim} has exited by itself after {fault}");
            note("the server refuses its corrupt log, so its data is removed");
            disk.RemoveData();
            server.Begin();
        }

        return new ActiveFault(hasEffect: damage is not null);

        int Count(string text) => server.WholeOutput.AsSpan().Count(text);
    }

    private ActiveFault Unplug(int number)
    {
        lan.Unplug(number);
        return new ActiveFault(() => HasModeAsync(number, ""), () => lan.Plug(number));
    }

    private (int At, string Match) Way(int from, int to, string more = "") =>
        (to, $"ip saddr {lan.PlaceOf(from).Address} {more}");

    private ActiveFault Filter(string verdict, List<(int At, string Match)> ways)
    {
        var rules = ways.ConvertAll(way => lan.AddRule(way.At, way.Match, verdict));
        return new ActiveFault(() => Task.FromResult(rules.Exists(lan.HasMatched)), () => rules.ForEach(lan.Remove));
    }

    // Filters what the victim sends on one connection, so only the victim learns of a reset. The main link carries the
    // transactions, and has therefore received more than the lease link.
    private ActiveFault FilterLink(string verdict, Fault fault, int link)
    {
        var ports = lan.PortsTo(fault.Learner, ensemble.LineOf(fault.Leader).QuorumPort);
        var end = fault.Victim == fault.Leader ? "dport" : "sport";
        return link < ports.Length
            ? Filter(verdict, [Way(fault.Victim, fault.Partner, $"tcp {end} {ports[link]}")])
            : new ActiveFault(hasEffect: false);
    }

    // The leader refuses a successor that is not in sync.
    private async Task<ActiveFault> HandOverAsync(int number)
    {
        var ledBefore = await HasModeAsync(number, "leader");

        // Waiting for the victim of another fault would prolong that fault.
        var shell = new QuollShell(ensemble[number].Address);
        var (code, printed) = await shell.RunAsync(["leader", $"{number}", .. ServerGroup.Super]);
        note($"quoll leader: {string.Join(' ', printed)}");
        return code != 0 || ledBefore
            ? new ActiveFault(hasEffect: false)
            : new ActiveFault(() => HasModeAsync(number, "leader"));
    }

    // The present observer becomes a voter, so the size of a quorum stays the same.
    private async Task<ActiveFault> MakeObserverAsync(int number)
    {
        var lines = Numbers.Select(each => ensemble.LineOf(each) with { Votes = each != number });
        try
        {
            using var session = await RawSession.OpenAsync(ensemble[number].EndPoint, new(SyncLimit, SyncLimit));
            await TreeDump.LogInAsSuperAsync(session);
            note($"reconfig: {(await session.AskAsync(Ask.Reconfig(members: string.Join(',', lines)))).Error}");
        }
        catch (IOException e)
        {
            note($"reconfig: {e.Message}");
        }

        return new ActiveFault(() => HasModeAsync(number, "observer"));
    }

    private async Task<bool> HasModeAsync(int number, string mode) => await ensemble[number].ModeAsync() == mode;
}
