using Quoll.Core.Quorum;
using Quoll.Server.Status;
using Quoll.Tools.Backups;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;

namespace Quoll.Tools.Survey;

/// <summary>The state of an ensemble, and what is wrong with it.</summary>
/// <param name="servers">The named servers in their order, then the other members.</param>
/// <param name="members">Those that count for the quorum; null for all.</param>
/// <param name="ensemble">Null for a standalone server, and if the members are unknown.</param>
internal sealed class EnsembleState(
    IReadOnlyList<SurveyedServer> servers, IEnumerable<SurveyedServer>? members = null, EnsembleConfig? ensemble = null)
{
    private const string NoMember =
        "The leader's member list has no such server. Do not start it: with other former members, it could elect a "
        + "second leader. After a lost quorum, follow \"Bring the other servers back\" in docs/operate/recovery.md. "
        + "To add a server, see docs/operate/change-members.md.";

    public IReadOnlyList<SurveyedServer> Servers => servers;

    /// <summary>True if a server serves, false if none of those that answer does, and null if none answers.</summary>
    public bool? HasQuorum =>
        servers.All(server => server.Role == ServerRole.Silent) ? null : servers.Any(server => server.HasRole);

    // The caller may have named a server twice.
    public Headline Headline => Headline.Of(
        [.. (members ?? servers).DistinctBy(server => (server.Id, server.Id is null ? server.Name : ""))], ensemble,
        SurveyedServer.LinksOf(servers));

    /// <summary>The gravest come first.</summary>
    public IEnumerable<(string Server, Finding Finding)> Findings
    {
        get
        {
            // All servers have the same tree, but an older version has fewer checks.
            var withTree = servers.Where(server => server is { HasRole: true, Report: not null })
                .MaxBy(server => server.Report!.OfTree.Count);
            return from server in servers
                   from finding in Judge(server).Concat(server == withTree ? server.Report!.OfTree : [])
                   orderby finding.Weight descending
                   select (server.Name, finding);
        }
    }

    /// <summary>Sentences that explain a server's row in a table.</summary>
    public IEnumerable<string> Notes =>
        from server in servers
        let limit = NumberRules.JudgeRateLimit(server.Name, server.Numbers)
        let fault = SilenceOf(server) ?? FaultOf(server)?.What
        from note in new[] { fault, JudgeLinks(server)?.What, limit?.What }.OfType<string>()
        select note;

    /// <summary>The members in effect. Another server or a file may list others. Null if no leader has said.</summary>
    public EnsembleConfig? LeadersMembers =>
        servers.FirstOrDefault(server => server.Role == ServerRole.Leader)?.Ensemble;

    /// <summary>True if each voter in the leader's list serves.</summary>
    public bool DoAllVotersServe =>
        LeadersMembers?.Voters.All(id => servers.Any(server => server.Id == id && server.HasRole)) == true;

    /// <summary>True if a server refuses to follow, because the leader lacks its confirmed writes.</summary>
    public bool HasConflict => servers.Any(server => server.Conflict is not null);

    /// <summary>Why a server has not answered, in a sentence; null if it has.</summary>
    public static string? SilenceOf(SurveyedServer server) => server switch
    {
        { IsAsked: false } => $"{server.Name} cannot be queried: {server.Why}.",
        { Role: ServerRole.Silent } => $"{server.Name} does not answer: {server.Why.TrimEnd('.')}.",
        _ => null,
    };

    private IEnumerable<Finding> Judge(SurveyedServer server)
    {
        if (FaultOf(server) is { } fault)
            yield return fault;
        foreach (var own in server.Faults)
            yield return Finding.Fault(own.Kind, $"{server.Name} {own.Summary}.", own.Advice);
        foreach (var id in StrangersOf(server))
        {
            yield return Finding.Warn(FindingKind.NoMember,
                $"Server {id} follows {server.Name}, but is not in its member list.",
                "Stop that server if you have removed it. If it is new, finish adding it.");
        }

        if (JudgeLinks(server) is { } links)
            yield return links;
        if (server.Invalidity is { } invalidity)
        {
            yield return Finding.Warn(FindingKind.InvalidCertificate,
                $"{server.Name}: {invalidity}, so new TLS connections to it fail.",
                "Check the clocks, and renew the certificate. For a folder of quoll init, use --renew.");
        }

        if (server.Numbers is { } numbers)
        {
            foreach (var finding in NumberRules.Judge(server.Name, numbers, areRecent: server.Report is not null))
                yield return finding;
        }

        if (server is { Role: ServerRole.Leader, Zxid: { } zxid }
            && NumberRules.JudgeZxid(server.Name, $"0x{zxid:x}") is { } ends)
        {
            yield return ends;
        }
    }

    private static Finding? JudgeLinks(SurveyedServer server) => server.BrokenLinks.Count == 0
        ? null
        : Finding.Warn(FindingKind.BrokenLink,
            $"{server.Name} reports that {string.Join(", and ", server.BrokenLinks)}.",
            "The next election may need these connections. Check the firewalls of the election ports.");

    // A server that the caller has named has its own finding.
    private IEnumerable<long> StrangersOf(SurveyedServer leader) =>
        from id in leader.Report?.Learners ?? []
        where leader.Ensemble?.Members.ContainsKey(id) == false && !HasAnswered(id)
        select id;

    // A silent server without an id may be a member under another name, unless each member has answered.
    private string AdviceOnSilence(SurveyedServer server) => (LeadersMembers?.Members, server.Id) switch
    {
        _ when server.Contact == Contact.Late => "The server runs, but is paused or overloaded. Check its machine and "
            + "its log. To let a command wait longer, use --timeout.",
        _ when server.Runs => "A program runs at that address, perhaps only a proxy. Check the server's log, and the "
            + "certificates and TLS settings of both sides.",
        _ when HasConflict => "Do not start it yet: its history could outvote the one that you want to keep. First "
            + "resolve the conflict of the other server.",

        // Without a leader, no answer shows that survivors have gone on alone.
        _ when HasQuorum == false => "If you are bringing servers back after a lost quorum, wait, and follow only "
            + "docs/operate/recovery.md. Otherwise check the address and the network. If the server is not running, "
            + "read its log, and start it.",
        ({ } listed, { } id) when !listed.ContainsKey(id) => NoMember,
        ({ } listed, null) when listed.Keys.All(HasAnswered) => $"Check the address. {NoMember}",
        (not null, null) => "Check the address and the network. "
            + "If the server is not running, read its log. Start it only if quoll config lists it.",
        _ => "Check the address and the network. If the server is not running, read its log, and start it.",
    };

    private string RestoresBeside(SurveyedServer refusing) => string.Concat(
        from server in servers
        where server == refusing || server.Leads
        let zxid = server.Zxid
        where zxid is not null
        select RestoredDirectory.RestoredAt(new(zxid.Value)) is { } time
            ? $"The data of {server.Name} was restored at about {time:yyyy-MM-dd HH:mm} UTC. "
            : $"The data of {server.Name} shows no restore. ");

    private bool HasAnswered(long id) => servers.Any(server => server.Id == id && server.Role != ServerRole.Silent);

    private Finding? FaultOf(SurveyedServer server) => server switch
    {
        { Role: ServerRole.Silent, IsAsked: true } => Finding.Fault(
            server.Contact == Contact.Late ? FindingKind.LateAnswer : FindingKind.NoAnswer, SilenceOf(server)!,
            AdviceOnSilence(server)),
        { Conflict: { } conflict } => Finding.Fault(
            FindingKind.Conflict, $"{server.Name}: {conflict}", RestoresBeside(server) + ConflictText.Advice),
        { Role: ServerRole.None } when HasQuorum == true =>
            Finding.Fault(FindingKind.NotJoined, $"{server.Name} has not joined the quorum.",
                server.Id is { } own && LeadersMembers?.Members.ContainsKey(own) == false
                    ? "The leader's member list has no such server. Stop it if you have removed it."
                    : "If this continues, see its log for the reason."),
        { Id: { } id } when ensemble?.Members.ContainsKey(id) == false =>
            Finding.Warn(FindingKind.NoMember, $"{server.Name} is not in the ensemble configuration.",
                "Add the server to the ensemble, or stop it."),
        _ => null,
    };
}
