using System.Globalization;
using Quoll.Core.Quorum;
using Quoll.Server.Status;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;

namespace Quoll.Tools.Survey;

/// <summary>All that is known about one server: its answer to <c>srvr</c>, and to any further questions.</summary>
/// <param name="Name">Its address as host:port, or its id if it has no known address.</param>
/// <param name="Contact">How the question has ended.</param>
/// <param name="Why">The reason for a missing answer; empty if there is one.</param>
internal sealed record SurveyedServer(string Name, Contact Contact, string Why = "")
{
    public long? Id { get; init; }

    public ServerRole Role { get; init; } = ServerRole.Silent;

    /// <summary>False if its silence says nothing about its state. The leader may still know its role.</summary>
    public bool IsAsked { get; init; } = Contact is not (Contact.Closed or Contact.Rejected);

    /// <summary>False for a member of which only the id is known.</summary>
    public bool HasAddress { get; init; } = true;

    /// <summary>The caller has named this server; the others were found.</summary>
    public bool IsNamed { get; init; }

    /// <summary>The lines of its answer to <c>srvr</c>.</summary>
    public IReadOnlyList<string> Lines { get; private init; } = [];

    /// <summary>The values in those lines, by their names.</summary>
    public IReadOnlyDictionary<string, string> Fields { get; private init; } = new Dictionary<string, string>();

    /// <inheritdoc cref="WordAnswer.Invalidity"/>
    public string? Invalidity { get; private init; }

    /// <summary>Null for Apache's server, and if the caller may not ask.</summary>
    public OwnReport? Report { get; private init; }

    /// <summary>Its ensemble configuration. Like the values below, it is null unless the server reports it.</summary>
    public EnsembleConfig? Ensemble { get; init; }

    public SecretReport? Secret { get; init; }

    public RevokedReport? Revoked { get; init; }

    public MonitorNumbers? Numbers { get; init; }

    /// <summary>Why a server that answers has not reported its numbers.</summary>
    public string Refusal { get; init; } = "";

    /// <summary>The links between its followers that it has reported as broken.</summary>
    public IReadOnlyList<BrokenLink> BrokenLinks { get; init; } = [];

    /// <summary>The server has responded in time, if only by refusing the caller.</summary>
    public bool Answers => Contact >= Contact.Rejected;

    /// <summary>A program runs at the address. An action that needs a stopped server must ask for this.</summary>
    public bool Runs => Contact >= Contact.Late;

    /// <summary>The server accepts clients, although perhaps only read-only ones.</summary>
    public bool Serves => Fields.ContainsKey("Mode");

    /// <summary>The server is standalone, part of a quorum, or connected to one.</summary>
    public bool HasRole => Role is not (ServerRole.None or ServerRole.Silent);

    /// <summary>The server says that it has a role in an ensemble.</summary>
    public bool HasOthers => Answers && HasRole && Role != ServerRole.Standalone;

    public bool Leads => Role == ServerRole.Leader;

    public bool IsReadOnly => Field("Mode") == "read-only";

    /// <summary>
    /// The server answers requests. A fault of its disk does not count, because it still serves reads. Disks tend to
    /// fill together, and readiness probes would then take all servers from their clients.
    /// </summary>
    public bool IsReady => Serves && Fault != ServerFault.NoLease;

    /// <summary>Why no quorum can rely on the server. The most serious fault comes first.</summary>
    public IEnumerable<ServerFault> Faults => ServerFault.All.Where(fault =>
        Numbers?[fault.Metric] > 0 || Lines.Any(line => line.StartsWith(fault.Line, StringComparison.Ordinal)));

    public ServerFault? Fault => Faults.FirstOrDefault();

    /// <summary>Why the server stays out; null unless its history conflicts with the leader's.</summary>
    public string? Conflict => Fields.GetValueOrDefault(ConflictText.Field) ?? Report?.Conflict;

    /// <summary>Only for output: the mode that it reports, or why it has none.</summary>
    public string Mode =>
        Lines is [var first, ..] ? Fields.GetValueOrDefault("Mode", first) : Answers ? Why : "no answer";

    /// <summary>Such as 3.8.0-5a02a05 or 3.9.4-quoll-0.2.0; empty if it is unknown.</summary>
    public string Version => Report?.Server.Version ?? Field("Zookeeper version").Split(',')[0];

    /// <summary>Such as quoll-0.1.0, or 3.8.0 for Apache's server; empty if it is unknown.</summary>
    public string Program => Version.Split('-', ' ') is var parts && IsQuoll ? $"quoll-{parts[2]}" : parts[0];

    public bool IsQuoll => Version.Split('-') is [_, "quoll", _, ..];

    /// <summary>The zxid of the server's last change.</summary>
    public long? Zxid => Hex(Field("Zxid")) ?? Hex(Report?.Server.Zxid);

    /// <summary>The last change in the server's log; <see cref="Zxid"/> unless the server reports less.</summary>
    public long? Logged => Hex(Field("Logged")) ?? Zxid;

    /// <summary>The number of packets that it had received when it answered <c>srvr</c>.</summary>
    public long? Received => long.TryParse(Field("Received"), CultureInfo.InvariantCulture, out var sum) ? sum : null;

    /// <summary>Its load and size, from the most exact answer that it has given.</summary>
    public ServerAnswer Load => Report?.Server ?? ServerAnswer.FromWords(this);

    public static SurveyedServer Of(string name, WordAnswer answer) => answer.Text is { } text
        ? Parse(name, text)
        : new(name, answer.Contact, answer.Why) { Invalidity = answer.Invalidity };

    /// <summary>Reads an answer to <c>srvr</c>, which every server allows.</summary>
    public static SurveyedServer Parse(string name, string text)
    {
        var lines = text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var fields = new Dictionary<string, string>();
        foreach (var parts in lines.Select(line => line.Split(": ", 2)).Where(parts => parts is [not "", _]))
            fields[parts[0]] = parts[1];
        var role = ParseRole(fields.GetValueOrDefault("Mode"));
        return new(name, Contact.Answered) { Lines = lines, Fields = fields, Role = role };
    }

    /// <summary>The role of a server that reports this mode.</summary>
    public static ServerRole ParseRole(string? mode) => mode is "leader" or "follower" or "observer" or "standalone"
        ? Enum.Parse<ServerRole>(mode, ignoreCase: true)
        : ServerRole.None;

    /// <summary>The links as the leader among these servers has reported them.</summary>
    public static VoterLinks LinksOf(IEnumerable<SurveyedServer> servers) =>
        servers.FirstOrDefault(each => each.Leads) is { } one ? new(one.Id, one.BrokenLinks) : VoterLinks.Unknown;

    public string Field(string name) => Fields.GetValueOrDefault(name, "");

    public SurveyedServer With(OwnReport report) => this with
    {
        Id = report.Server.Id,
        Role = report.Server.Role,
        Report = report,
        Ensemble = report.Members is { } text ? EnsembleConfig.Parse(text) : null,
        BrokenLinks = report.BrokenLinks,
        Secret = report.Secret,
        Revoked = report.Revoked,
        Numbers = new MonitorNumbers(report.Numbers.Select(each => (each.Key, each.Value))),
    };

    public SurveyedServer With(MemberReport? report) => report is null
        ? this
        : this with
        {
            Id = report.Id,
            Ensemble = EnsembleConfig.Parse(report.Members),
            BrokenLinks = report.BrokenLinks,
            Secret = report.Secret,
            Revoked = report.Revoked,
        };

    private static long? Hex(string? text) => text is ['0', 'x', .. var hex]
        && long.TryParse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var zxid) ? zxid : null;
}
