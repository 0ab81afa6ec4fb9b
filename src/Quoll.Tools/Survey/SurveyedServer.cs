using System.Text.Json.Serialization;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;

namespace Quoll.Tools.Survey;

/// <summary>A Quoll server's answer to <c>view self</c>, which it also gives without a quorum.</summary>
/// <param name="Server">Its id, role and main numbers.</param>
/// <param name="Members">Its ensemble configuration; null if it is standalone.</param>
/// <param name="Learners">On the leader: the servers that are in sync with it.</param>
/// <param name="Numbers">The numbers of <c>mntr</c>, with recent averages.</param>
/// <param name="OfTree">Findings about znodes, which all members share.</param>
internal sealed record OwnReport(
    ServerAnswer Server, string? Members, IReadOnlyList<long> Learners, IReadOnlyDictionary<string, double> Numbers,
    IReadOnlyList<Finding> OfTree);

/// <summary>All that is known about one server.</summary>
internal sealed record SurveyedServer(ServerAnswer Answer)
{
    /// <summary>Its answer to <c>srvr</c>.</summary>
    public AskedServer Asked { get; init; } =
        new(Answer.Name, false, "no answer", "", new Dictionary<string, string>()) { Why = Answer.Why };

    /// <summary>Null for Apache's server, and if the caller may not ask.</summary>
    public OwnReport? Report { get; init; }

    public MonitorNumbers? Numbers { get; init; }

    /// <summary>Why a server that answers has not reported its numbers.</summary>
    public string Refusal { get; init; } = "";

    /// <summary>The caller has named this server; the others were found.</summary>
    public bool IsNamed { get; init; }

    public static SurveyedServer Of(OwnReport report) => new(report.Server)
    {
        Report = report,
        Numbers = new MonitorNumbers(report.Numbers.Select(each => (each.Key, each.Value))),
    };
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(OwnReport))]
internal sealed partial class SurveyJson : JsonSerializerContext;
