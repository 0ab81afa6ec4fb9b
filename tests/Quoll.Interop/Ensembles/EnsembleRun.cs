using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Quoll.Interop.Exchange;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Ensembles;

/// <summary>An ensemble of real processes on loopback, of one kind or of both.</summary>
internal sealed partial class EnsembleRun : ServerGroup
{
    private static readonly TimeSpan AgreesWithin = TimeSpan.FromSeconds(60);
    private readonly List<ServerProcess> _servers;
    private readonly EnsemblePlan _plan;
    private readonly int _observerPort = LoopbackPorts.Free();

    private EnsembleRun(EnsemblePlan plan)
    {
        _plan = plan;
        var numbers = Enumerable.Range(1, plan.Voters.Length + plan.Observers.Length);
        _servers = [.. numbers.Select(number => Add(number, plan.Create(number)).Server)];
    }

    /// <summary>All servers, in the order of their numbers, which start at 1.</summary>
    public IReadOnlyList<ServerProcess> Servers => _servers;

    public IReadOnlyList<ServerProcess> Running => _servers.FindAll(server => server.Runs);

    public string Addresses => string.Join(',', _servers.Select(server => server.Address));

    /// <summary>The port on which a server accepts learners.</summary>
    public IPEndPoint QuorumPort(ServerProcess of) => new(of.Place.Address, LineOf(NumberOf(of)).QuorumPort);

    public IPEndPoint ElectionPort(ServerProcess of) => new(of.Place.Address, LineOf(NumberOf(of)).ElectionPort);

    /// <summary>The port on which a follower accepts observers.</summary>
    public IPEndPoint ObserverPort(ServerProcess of) => new(of.Place.Address, _observerPort);

    /// <summary>A server's line in the ensemble configuration, as a voter.</summary>
    public string LineOf(ServerProcess server) => LineOf(NumberOf(server)).ToString();

    public int NumberOf(ServerProcess server) => _servers.IndexOf(server) + 1;

    /// <summary>
    /// Creates a second server with the same id, but with its own ports and an empty disk. Does not start it.
    /// </summary>
    public ServerProcess CreateDouble(int number)
    {
        var server = _plan.Create(number);
        var settings = SettingsOf(number - 1);
        var own = settings.FindIndex(line => line.StartsWith($"server.{number}=", StringComparison.Ordinal));
        settings[own] = (ServerLine.WithFreePorts(number, server) with { Clients = null }).ToString();
        server.Configure(settings);
        File.WriteAllText(Path.Combine(server.DataDirectory, "myid"), $"{number}");
        return server;
    }

    /// <summary>Starts an ensemble, and waits until all its servers serve.</summary>
    /// <param name="voters">The kind of each voter.</param>
    /// <param name="observers">The kind of each observer; their numbers follow.</param>
    public static Task<EnsembleRun> StartAsync(ServerKind[] voters, params ServerKind[] observers) =>
        StartAsync(new EnsemblePlan(voters) { Observers = observers });

    public static async Task<EnsembleRun> StartAsync(EnsemblePlan plan)
    {
        var ensemble = new EnsembleRun(plan);
        try
        {
            ensemble._servers.ForEach(server => ensemble.Configure(server));
            await ensemble.BeginAsync();
            return ensemble;
        }
        catch
        {
            await ensemble.DisposeAsync();
            throw;
        }
    }

    /// <summary>Gives a stopped server other settings, which override those of the plan.</summary>
    public void Configure(ServerProcess server, params string[] settings) =>
        server.Configure([.. SettingsOf(_servers.IndexOf(server)), .. settings]);

    /// <summary>Waits until one of the running servers leads, and all of them serve.</summary>
    public Task AgreeAsync() => AgreeAsync(Running);

    /// <summary>Waits for a leader, because a pause of the last one may just have caused an election.</summary>
    public Task<ServerProcess> LeaderAsync() => Deadline.PollAsync<ServerProcess>(AgreesWithin, "a leader", async () =>
    {
        foreach (var server in Running)
        {
            if (await server.ModeAsync() == "leader")
                return server;
        }

        return null;
    }, () => Output);

    /// <summary>
    /// Waits until one of these servers leads, and all of them serve and have opened their ports. The other servers do
    /// not matter.
    /// </summary>
    public async Task AgreeAsync(IReadOnlyList<ServerProcess> some)
    {
        await Deadline.UntilAsync(
            AgreesWithin, "one leader among these, and the others in sync with it",
            async () =>
            {
                var modes = await Task.WhenAll(some.Select(server => server.ModeAsync()));
                return modes.Count(mode => mode == "leader") == 1 && Array.TrueForAll(modes, mode => mode.Length > 0);
            },
            () => Output);
        foreach (var server in some)
            await server.UntilPortsAreOpenAsync();
    }

    /// <summary>Returns the server that an observer follows.</summary>
    public async Task<ServerProcess> MasterOfAsync(ServerProcess observer) =>
        _servers[int.Parse(Master().Match(await observer.AskAsync("mntr")).Groups["id"].Value, CultureInfo.InvariantCulture) - 1];

    /// <summary>Waits until a server without a quorum stops serving clients.</summary>
    public Task UntilNotServingAsync(ServerProcess server) => Deadline.UntilAsync(
        AgreesWithin, $"{server.Address} does not serve", async () => (await server.ModeAsync()).Length == 0, () => Output);

    /// <summary>Restarts every other leader until this server leads. <see cref="EnsemblePlan.Leader"/> saves the restarts.</summary>
    public async Task MakeLeadAsync(ServerProcess wanted)
    {
        while (await LeaderAsync() is var leader && leader != wanted)
        {
            leader.Kill();
            await AgreeAsync();
            leader.Begin();
            await AgreeAsync();
        }
    }

    /// <summary>Starts the servers that are not running, and checks that all have the same data.</summary>
    public async Task AssertAllTheSameAsync()
    {
        foreach (var stopped in _servers.FindAll(server => !server.Runs))
            stopped.Begin();
        await AgreeAsync();

        // Sessions may still expire, so wait until there are no differences.
        var views = new List<ServerView>();
        await Deadline.UntilAsync(
            AgreesWithin, "the same on all servers",
            async () =>
            {
                views = [.. await Task.WhenAll(_servers.Select(ServerView.OfAsync))];
                return views.TrueForAll(view => view.Znodes.SequenceEqual(views[0].Znodes));
            },
            () => string.Join("\n----\n", views.Select(view => string.Join(
                '\n', view.Znodes.Where(line => !views.TrueForAll(other => other.Znodes.Contains(line))).Take(5)))));
        var output = string.Join('\n', _servers.Select(server => server.WholeOutput));
        var raced = RacedEpochs.Of(_servers);
        foreach (var (server, view) in _servers.Zip(views))
            view.AssertDigestsFit(server.Kind, server, output, raced);
    }

    // Of servers without data, the one with the highest number leads. It leads on when others join.
    private async Task BeginAsync()
    {
        if (_plan.Leader is { } leader)
        {
            _servers[leader - 1].Begin();
            foreach (var server in _servers.Take(_plan.Voters.Length / 2))
                server.Begin();
            await AgreeAsync();
        }

        _servers.FindAll(server => !server.Runs).ForEach(server => server.Begin());
        await AgreeAsync();

        // A server can join before it listens for the others. The leader's port is open, since it has followers.
        // An election by datagrams uses the number of the quorum port.
        // With reconfig, Apache's server closes its election port when a vote has a newer list. If it has just chosen a
        // leader, the port stays closed until its next election.
        var byDatagrams = _plan.Settings.Contains("electionAlg=0");
        foreach (var server in _servers)
        {
            if (server.Kind == ServerKind.Quoll || !_plan.Settings.Contains("reconfigEnabled=true"))
                await server.UntilPortsAreOpenAsync((byDatagrams ? QuorumPort(server) : ElectionPort(server)).Port);
            if (_plan.FollowersServeObservers && await server.ModeAsync() == "follower")
                await server.UntilPortsAreOpenAsync(_observerPort);
        }
    }

    private List<string> SettingsOf(int own)
    {
        var lines = _plan.Merge(["snapCount=500", "preAllocSize=64"]).ToList();
        lines.AddRange(_plan.OwnSettings(own + 1));
        if (_plan.FollowersServeObservers)
            lines.Add($"observerMasterPort={_observerPort}");
        for (var i = 0; i < _servers.Count; i++)
        {
            var line = LineOf(i + 1) with { Votes = i < _plan.Voters.Length };
            line = line with { Host = _plan.Hosts?[i] ?? line.Host };
            if (i != own && _plan.Relays is { } relays)
            {
                var (quorum, election) = (relays.To(QuorumPort(_servers[i])), relays.To(ElectionPort(_servers[i])));
                line = line with { QuorumPort = quorum, ElectionPort = election };
            }

            lines.Add((_plan.NamesClientPorts ? line : line with { Clients = null }).ToString());
        }

        return own < _plan.Voters.Length ? lines : [.. lines, "peerType=observer"];
    }

    [GeneratedRegex(@"^zk_observer_master_id\t(?<id>\d+)", RegexOptions.Multiline)]
    private static partial Regex Master();
}
