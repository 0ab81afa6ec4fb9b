namespace Quoll.Client.Session;

/// <summary>
/// Chooses the next server to try and the pause before that. The order of the servers is random. The pause is short while some servers are
/// untried, and doubles with each round of failures. It is random, so that clients do not all connect at the same time.
/// </summary>
internal sealed class ServerList(IReadOnlyList<ServerAddress> servers, Random random, ZooKeeperClientOptions options)
{
    private ServerAddress[] _servers = Shuffled(servers, random);
    private IReadOnlyList<ServerAddress> _given = servers;
    private ServerAddress? _served;
    private ServerAddress? _reached;

    /// <summary>The program's own servers and the last that worked, if the ensemble's list lacks them.</summary>
    private Queue<ServerAddress> _waysBack = new();
    private int _sinceWayBack;
    private int _next;
    private int _failures;
    private TimeSpan _probePause;

    public int Count => _servers.Length;

    public IReadOnlyList<ServerAddress> All => _servers;

    /// <summary>The longest time in which one server may accept the client.</summary>
    public TimeSpan Timeout => Lifetime.Earlier(options.SessionTimeout / _servers.Length, options.ConnectTimeout);

    public ServerAddress Next()
    {
        // If no learnt address is known to work, a whole round of timeouts could cost the session.
        if (_waysBack.Count > 0 && ++_sinceWayBack > (_servers.Any(IsKnown) ? _servers.Length : 1))
        {
            _sinceWayBack = 0;
            _waysBack.Enqueue(_waysBack.Peek());
            return _waysBack.Dequeue();
        }

        var server = _servers[_next];
        _next = (_next + 1) % _servers.Length;
        return server;
    }

    /// <summary>A server accepted the client: the next failure counts as the first.</summary>
    public void OnServed(ServerAddress server) => (_served, _failures, _sinceWayBack) = (server, 0, 0);

    /// <summary>A server closed the connection at the handshake, as one that lags does. Its address works.</summary>
    public void OnRefused(ServerAddress server) => _reached = server;

    /// <summary>Counts a failure, and returns the pause before the next attempt.</summary>
    public TimeSpan Pause()
    {
        var rounds = Math.Min(_failures++ / _servers.Length, 30);
        if (options.ReconnectsAtOnce && _failures == 1)
            return TimeSpan.Zero;
        var max = Math.Min(options.ReconnectDelay.Ticks * (double)(1L << rounds), options.MaxReconnectDelay.Ticks);
        // In the first round, an attempt may follow at once. Later, the pause is at least half of its maximum.
        var least = rounds == 0 ? 0 : max / 2;
        return TimeSpan.FromTicks((long)(least + (random.NextDouble() * (max - least))));
    }

    /// <summary>Replaces the servers. Returns true if the current one is not among them.</summary>
    public bool Replace(IReadOnlyList<ServerAddress> others, ServerAddress? current)
    {
        _servers = Shuffled(others, random);
        (_given, _served, _waysBack, _next, _failures) = (others, null, new(), 0, 0);
        return current is not null && !others.Contains(current);
    }

    /// <summary>
    /// Replaces the servers by those that the ensemble has now. Returns true if the client should move to another one. The probabilities
    /// are those of Apache's client: clients that were spread evenly over the servers before are so afterwards.
    /// </summary>
    public bool Rebalance(IReadOnlyList<ServerAddress> others, ServerAddress? current)
    {
        var (before, shuffled) = (_servers, Shuffled(others, random));
        var (old, added) = (shuffled.Where(before.Contains).ToArray(), shuffled.Except(before).ToArray());
        (_servers, _next, _failures, _sinceWayBack) = (shuffled, 0, 0, 0);
        _waysBack = new(_given.Prepend(_served).OfType<ServerAddress>().Except(shuffled));
        var (isListed, grows) = (shuffled.Contains(current), shuffled.Length > before.Length);
        if (isListed && !(grows && random.NextDouble() < 1 - ((double)before.Length / shuffled.Length)))
            return false;

        // If there are more servers than before, the old ones have enough clients.
        var toOld = grows
            ? 0
            : (double)old.Length * (before.Length - shuffled.Length) / (shuffled.Length * Math.Max(before.Length - old.Length, 1));
        _servers = Mixed(old, added, toOld);
        return true;
    }

    /// <summary>The pause before the client asks a server whether it has a quorum. It doubles each time.</summary>
    public TimeSpan ProbePause(bool isFirst) =>
        _probePause = isFirst ? TimeSpan.FromMilliseconds(100) : Lifetime.Earlier(_probePause * 2, TimeSpan.FromMinutes(1));

    /// <summary>The next server to ask whether it has a quorum.</summary>
    public ServerAddress Candidate() => Next();

    public void Prefer(ServerAddress server)
    {
        var at = Array.IndexOf(_servers, server);
        if (at >= 0)
            _next = at;
    }

    private bool IsKnown(ServerAddress server) => server == _served || server == _reached || _given.Contains(server);

    // The order in which the client tries the servers: each time an old one with this probability, while there are both.
    private ServerAddress[] Mixed(ServerAddress[] old, ServerAddress[] added, double toOld)
    {
        var (first, second) = (new Queue<ServerAddress>(old), new Queue<ServerAddress>(added));
        var mixed = new List<ServerAddress>();
        while (first.Count + second.Count > 0)
            mixed.Add((second.Count == 0 || (first.Count > 0 && random.NextDouble() < toOld) ? first : second).Dequeue());
        return [.. mixed];
    }

    private static ServerAddress[] Shuffled(IReadOnlyList<ServerAddress> servers, Random random)
    {
        var shuffled = servers.Distinct().ToArray();
        random.Shuffle(shuffled);
        return shuffled;
    }
}
