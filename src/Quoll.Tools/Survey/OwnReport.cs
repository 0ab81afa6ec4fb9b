using System.Text.Json.Serialization;
using Quoll.Tools.Findings;

namespace Quoll.Tools.Survey;

/// <summary>A Quoll server's answer to <c>view self</c>, which it also gives without a quorum.</summary>
/// <param name="Server">Its id, role and main numbers.</param>
/// <param name="Members">Its ensemble configuration; null if it is standalone.</param>
/// <param name="Learners">On the leader: the servers that are in sync with it.</param>
/// <param name="Numbers">The numbers of <c>mntr</c>, with recent averages.</param>
/// <param name="OfTree">Findings about znodes, which all members share.</param>
/// <param name="Secret">Identifies its session secret.</param>
/// <param name="BrokenLinks">Only the leader knows any.</param>
/// <param name="Revoked">Identifies its list of revoked certificates.</param>
/// <param name="Advice">Settings that the operator should add.</param>
/// <param name="Room">Its limits for clients.</param>
internal sealed record OwnReport(
    ServerAnswer Server, string? Members, IReadOnlyList<long> Learners, IReadOnlyDictionary<string, double> Numbers,
    IReadOnlyList<Finding> OfTree, SecretReport Secret, IReadOnlyList<BrokenLink> BrokenLinks, RevokedReport Revoked,
    IReadOnlyList<Finding> Advice, RoomReport Room)
{
    /// <summary>Other servers read this from <c>srvr</c>. Not public, so that it stays out of the JSON.</summary>
    internal string? Conflict { get; init; }
}

/// <summary>A member's answer to <c>view member</c>, for all who may read the ensemble configuration.</summary>
/// <param name="Id">Null if it is unknown.</param>
/// <param name="Members">Its ensemble configuration.</param>
/// <param name="Secret">Null if it is unknown.</param>
/// <param name="BrokenLinks">Only the leader knows any.</param>
/// <param name="Revoked">Null if it is unknown.</param>
internal sealed record MemberReport(
    long? Id, string Members, SecretReport? Secret, IReadOnlyList<BrokenLink> BrokenLinks, RevokedReport? Revoked);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(OwnReport))]
[JsonSerializable(typeof(MemberReport))]
internal sealed partial class SurveyJson : JsonSerializerContext;
