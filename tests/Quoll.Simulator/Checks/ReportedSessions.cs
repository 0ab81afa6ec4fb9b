namespace Quoll.Simulator.Checks;

/// <summary>
/// No session expires while a server of the quorum serves it, even without leases (I16). A leader then does not wait
/// for reports, so an answer counts once its server has had the time to report it.
/// </summary>
internal sealed class ReportedSessions(Simulation simulation)
{
    /// <summary>In microseconds: the leader and a follower each ask every half tick, over long lines.</summary>
    private const long ReportTime = 2_500_000;

    private readonly Dictionary<long, List<Answer>> _answers = [];
    private readonly HashSet<SimServer> _isolated = [];

    /// <summary>The network delays the reports of this server, until <see cref="OnRepaired"/>.</summary>
    public void OnIsolated(SimServer server)
    {
        _isolated.Add(server);
        foreach (var answers in _answers.Values)
            answers.RemoveAll(answer => answer.Server == server && simulation.Now < answer.At + ReportTime);
    }

    public void OnRepaired() => _isolated.Clear();

    public void OnAnswered(long session, long safeUntil, SimServer server)
    {
        if (!simulation.Neighbours.AreMixed || !server.ServesChanges || _isolated.Contains(server))
            return;
        if (!_answers.TryGetValue(session, out var answers))
            _answers[session] = answers = [];
        answers.Add(new Answer(server, server.Tenure, simulation.Now, safeUntil));
    }

    public void OnExpired(long session, long proposedAt)
    {
        _answers.Remove(session, out var answers);
        if (answers?.FindLast(answer => answer.Protects(proposedAt)) is not { Server: var server } last)
            return;
        var path = simulation.Neighbours.PathOf(server).Select(each => $"{each.Id} ({each.Make})");
        simulation.Report(
            $"session 0x{session:x} expires, although server {string.Join(" under ", path)} is in the quorum "
            + $"and has served it {(proposedAt - last.At) / 1000} ms before");
    }

    private sealed record Answer(SimServer Server, int Tenure, long At, long SafeUntil)
    {
        public bool Protects(long time) => Server.Tenure == Tenure && At + ReportTime < time && time < SafeUntil;
    }
}
