using System.Text.Json.Serialization;
using Quoll.Core.Quorum;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;

namespace Quoll.Tools.Survey;

/// <summary>The state of an ensemble in one sentence.</summary>
internal sealed record Headline(
    [property: JsonConverter(typeof(JsonStringEnumConverter<Weight>))] Weight Weight, string Text)
{
    private const string Unconfirmed =
        "A server reports a quorum, but too few voters are reachable from here to confirm it.";

    private const string Partial = "Serving with a quorum. Not all members can be queried, so this view is partial.";

    private const string Reduced =
        "Serving with a quorum, but not with all servers. Others cannot be queried, so this view is partial.";

    /// <summary>Too few voters answer to confirm the quorum. Not public, so that it stays out of the JSON.</summary>
    internal bool IsUnconfirmed { get; private init; }

    /// <summary>No server serves, although the voters that answer are a quorum.</summary>
    internal bool HasEnoughVoters { get; private init; }

    /// <summary>Says in a sentence whether the ensemble works, and how many more voters may fail.</summary>
    /// <param name="servers">Each server once.</param>
    /// <param name="ensemble">Null for a standalone server, and if the members are unknown.</param>
    /// <param name="links">Null if they are unknown.</param>
    public static Headline Of(IReadOnlyList<SurveyedServer> servers, EnsembleConfig? ensemble, VoterLinks? links = null)
    {
        var byRoles = OfRoles(servers, ensemble, links ?? VoterLinks.Unknown);
        var faults = servers.Where(each => each.Fault is not null)
            .Select(each => $"{each.Name} {each.Fault!.Summary}.");
        return byRoles.Weight != Weight.Fault && string.Join(' ', faults) is { Length: > 0 } text
            ? Warn(text)
            : byRoles;
    }

    private static Headline OfRoles(IReadOnlyList<SurveyedServer> servers, EnsembleConfig? ensemble, VoterLinks links)
    {
        if (servers.Count(server => server.Role == ServerRole.Leader) is > 1 and var count)
        {
            return Fault(
                $"{count} servers claim to be the leader. If this continues, they have different ensemble "
                + "configurations, and their data diverges.");
        }

        if (!servers.Any(server => server.HasRole))
            return WithoutService(servers, ensemble);
        if (servers is [{ Role: ServerRole.Standalone }])
            return Ok("Serving as a single server, without fault tolerance.");
        if (servers.Any(server => server.Role == ServerRole.Standalone))
            return Fault("These servers are not one ensemble: at least one is standalone.");
        if (ensemble is null)
        {
            const string Text = "Serving with a quorum. The members are unknown, so this view may be partial.";
            return servers.Any(IsDown) ? Warn(Text) : Ok(Text);
        }

        if (servers.Any(IsUnknown) || VotersIn(servers, ensemble) is not { } voters)
            return servers.Any(IsDown) ? Warn(Reduced) : Ok(Partial);

        // A voter with a full disk counts here, because it still serves clients. Its fault is a separate warning.
        return new VoterTally(ensemble, voters, links).MayFail switch
        {
            VoterTally.NoQuorum => Fault(Unconfirmed) with { IsUnconfirmed = true },
            _ when servers.All(server => server.Role != ServerRole.Leader) =>
                Warn("The leader is not reachable from here. Other servers still follow it."),
            0 => Warn("Serving. If one more voter fails, the quorum is lost."),

            // The leader counts such a follower as in sync, but its disk may be full.
            _ when servers.Any(server => server is { IsAsked: false, Role: ServerRole.Follower }) => Ok(Partial),
            1 => Ok("Serving with a quorum, and can lose one more server."),
            var spare => Ok($"Serving with a quorum, and can lose {spare} more servers."),
        };
    }

    private static Headline Ok(string text) => new(Weight.Good, text);

    private static Headline Warn(string text) => new(Weight.Warning, text);

    private static Headline Fault(string text) => new(Weight.Fault, text);

    private static bool IsUnknown(SurveyedServer server) => server is { IsAsked: false, HasRole: false };

    private static bool IsDown(SurveyedServer server) => server is { IsAsked: true, HasRole: false };

    private static Headline WithoutService(IReadOnlyList<SurveyedServer> servers, EnsembleConfig? ensemble)
    {
        var answering = servers.Where(server => server.Role != ServerRole.Silent).ToList();
        if (answering.Count == 0)
            return Fault("None of these servers has reported its state.");
        if (ensemble is null || servers.Any(IsUnknown))
            return Fault("No quorum among the reachable servers. Other members, if any, cannot be queried.");
        var voters = answering.Count(server => server.Id is not { } id || ensemble.Voters.Contains(id));
        var text = $"No quorum, so clients are not served. {voters} of {ensemble.Voters.Count} voters answered.";
        long[] ids = ensemble.IsPlain
            ? [.. ensemble.Voters.Take(voters)]
            : [.. answering.Select(server => server.Id).OfType<long>()];
        return Fault(text) with { HasEnoughVoters = ensemble.Verifier.IsQuorum(ids) };
    }

    // Without groups and weights, only the number of voters matters. So their ids may be unknown.
    private static long[]? VotersIn(IReadOnlyList<SurveyedServer> servers, EnsembleConfig ensemble)
    {
        var ids = servers.Where(server => server.Role is ServerRole.Leader or ServerRole.Follower)
            .Select(server => server.Id).ToList();
        if (!ids.Contains(null))
            return [.. ids.OfType<long>()];
        return ensemble.IsPlain ? [.. ensemble.Voters.Take(ids.Count)] : null;
    }
}
