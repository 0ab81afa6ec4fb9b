using Quoll.Core.Election;
using Quoll.Core.Quorum;
using Quoll.Simulator.Checks;

namespace Quoll.Simulator;

/// <summary>
/// An ensemble in one thread: real peers and real storage on a simulated network, disks and clock. Events happen one after the other, and
/// the seed decides all that is random, so the same seed gives the same run.
/// </summary>
internal sealed class Simulation
{
    /// <summary>The time of all wall clocks when a run begins, in milliseconds since 1970.</summary>
    public const long StartTime = 1_700_000_000_000;

    private const int MaxViolations = 20;
    private readonly PriorityQueue<Event, (long Time, long Sequence)> _events = new();
    private readonly List<string> _violations = [];
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private long _sequence;
    private QuorumRule _quorum;

    /// <param name="seed">The source of all randomness.</param>
    /// <param name="servers">The number of voting servers.</param>
    /// <param name="observers">The number of observers.</param>
    /// <param name="election">The algorithm of elections.</param>
    /// <param name="world">The conditions under which the servers run.</param>
    /// <param name="changesMembers">Change the members whatever the seed says.</param>
    public Simulation(
        int seed, int servers, int observers = 0, ElectionAlgorithm election = ElectionAlgorithm.Fast,
        World world = World.Plain, bool changesMembers = false)
    {
        Random = new Random(seed);
        Election = election;
        IsSlow = world == World.Slow;
        var members = Enumerable.Range(1, servers + observers)
            .Select(id => new Member(id, [new MemberAddress($"host{id}", 2888, 3888)], id > servers, null, 2181));
        Traits = new Traits(seed, observers > 0, world == World.WithOptions, changesMembers, IsSlow);

        // With five, both groups must agree: the first three servers, and the others.
        var groups = Enumerable.Range(1, servers).ToDictionary(id => (long)id, id => id > 3 ? 2L : 1L);
        Config = Traits.HasWeights && servers >= 3
            ? new EnsembleConfig(members, groups, new Dictionary<long, long> { [1] = 2 })
            : new EnsembleConfig(members);
        _quorum = new QuorumRule(Config);
        Neighbours = new Slow.Neighbours(this);
        Ledger = new Ledger(this);
        Network = new SimNetwork(this);
        Servers = [.. Config.Members.Keys.Order().Select(id => new SimServer(this, id))];
    }

    /// <summary>An operator may let histories diverge (<see cref="Operators.OperatorRun"/>).</summary>
    public bool HasOperator { get; init; }

    /// <summary>Lines have a bandwidth and a length, and steps take time (<see cref="Slow.SlowRun"/>).</summary>
    public bool IsSlow { get; }

    /// <summary>From now on, no server acts as Apache's do.</summary>
    public bool AreAllQuoll { get; set; }

    public Random Random { get; }

    public EnsembleConfig Config { get; }

    /// <summary>An operator changes the members while the servers run.</summary>
    public bool MembersChange => Traits.MembersChange && Election == ElectionAlgorithm.Fast;

    /// <summary>The list of the newest committed <c>reconfig</c>; null before the first.</summary>
    public EnsembleConfig? Reconfigured { get; private set; }

    /// <summary>The numbers of the participants, by the newest committed list.</summary>
    public IReadOnlySet<long> Voters => (Reconfigured ?? Config).Voters;

    public ElectionAlgorithm Election { get; }

    public Traits Traits { get; }

    /// <summary>Called when a server reaches a moment. The callback must schedule its effects as events.</summary>
    public Action<SimServer, Moment> Happens { get; set; } = (_, _) => { };

    public IReadOnlyList<SimServer> Servers { get; }

    public Slow.Neighbours Neighbours { get; }

    public SimNetwork Network { get; }

    /// <summary>Records all that the servers do together, and checks it.</summary>
    public Ledger Ledger { get; }

    /// <summary>The number of client requests that servers have accepted.</summary>
    public int Taken { get; set; }

    /// <summary>Microseconds since the beginning.</summary>
    public long Now { get; private set; }

    /// <summary>The violations of the run.</summary>
    public IReadOnlyList<string> Violations => _violations;

    /// <summary>The trace of the run, to find the cause of a failure.</summary>
    public List<string> Trace { get; } = [];

    public SentBytes Sent { get; } = new();

    /// <summary>The <see cref="ReachedStates"/> of all servers.</summary>
    public IReadOnlySet<Enum> Reached => Servers.SelectMany(server => server.Reached).ToHashSet();

    public SimServer ServerOf(long id) => Servers[(int)id - 1];

    /// <summary>True if these servers are a quorum of the newest committed list.</summary>
    public bool IsQuorum(IEnumerable<long> servers) => _quorum.IsMetBy([.. servers]);

    public void OnReconfigured(EnsembleConfig config) => (Reconfigured, _quorum) = (config, new QuorumRule(config));

    /// <summary>Reports a broken invariant. The run ends soon after.</summary>
    public void Report(string what)
    {
        Say($"!! {what}");
        if (_violations.Count < MaxViolations)
            _violations.Add(what);
    }

    /// <summary>
    /// A broken rule of Zab for a single history. Runs with an operator have rules for several histories instead.
    /// </summary>
    public void ReportStep(string what)
    {
        if (!HasOperator)
            Report(what);
    }

    public void Say(string what) => Trace.Add($"{Now / 1000.0,12:F3} {what}");

    /// <summary>Schedules an event after so many microseconds.</summary>
    public void After(long microseconds, Action what)
    {
        if (Environment.CurrentManagedThreadId != _thread)
            Environment.FailFast($"Simulated code runs on another thread, so the run is not repeatable.\n{Environment.StackTrace}");
        _events.Enqueue(new Event(what), (Now + microseconds, _sequence++));
    }

    public long Between(int least, int max) => Random.Next(least, max + 1);

    public T AnyOf<T>(IReadOnlyList<T> values) => values[Random.Next(values.Count)];

    public bool Chance(double chance) => Random.NextDouble() < chance;

    /// <summary>Runs for so many milliseconds, or until there is a violation.</summary>
    public void Run(int milliseconds)
    {
        var end = Now + (milliseconds * 1000L);
        while (_violations.Count == 0 && _events.TryPeek(out _, out var next) && next.Time <= end)
        {
            Now = next.Time;
            _events.Dequeue().Happen();
        }

        Now = end;
    }

    /// <summary>Runs until a condition holds; false if it does not within so many milliseconds.</summary>
    public bool RunUntil(Func<bool> isSo, int milliseconds)
    {
        for (var passed = 0; passed < milliseconds && !isSo() && _violations.Count == 0; passed += 10)
            Run(10);
        return isSo();
    }

    // .NET compiles a queue of structures for its exact types, which makes its comparisons faster.
    private readonly record struct Event(Action Happen);
}
