using System.ComponentModel.DataAnnotations;
using System.Numerics;
using Quoll.Core.Quorum;
using Quoll.Tools.StatusClient;

namespace Quoll.Tools.Findings;

/// <summary>The state of an ensemble in one sentence.</summary>
internal sealed record Headline([property: AllowedValues("ok", "warn", "fault")] string Weight, string Text)
{
    private const int MaxCounted = 12;

    /// <summary>Some servers may be missing, but the one that was asked does not know where to ask them.</summary>
    public static Headline Partly { get; } = new("ok", "Serving. Not all other servers can be asked.");

    /// <summary>Says in a sentence whether the ensemble works, and how many more voters may fail.</summary>
    public static Headline Of(IReadOnlyList<ServerAnswer> servers, EnsembleConfig? ensemble)
    {
        if (ensemble is null)
        {
            return servers[0].Role == "standalone"
                ? new Headline("ok", "Serving alone. If this server fails, nobody serves.")
                : new Headline("fault", "This server serves no clients.");
        }

        if (OfSeveralLeaders(servers.Count(server => server.Role == "leader")) is { } several)
            return several;
        if (servers.Any(server => server.IsNotAsked) && servers.Any(server => server.Role is "leader" or "follower" or "observer"))
            return Partly;
        long[] there = [.. servers.Where(server => server.Role is "leader" or "follower").Select(server => server.Id!.Value)];
        if (!servers.Any(server => server.Role == "leader"))
        {
            var answering = servers.Count(server => server.Role != "silent" && ensemble.Voters.Contains(server.Id!.Value));
            return new Headline(
                "fault", $"Nobody leads, so nothing can be changed. {answering} of {ensemble.Voters.Count} voters answer.");
        }

        return CountSpare(ensemble, there) switch
        {
            < 0 => new Headline("fault", "A server leads, but not all that it needs answer here."),
            0 => new Headline("warn", "Serving. If one more voter fails, nobody serves."),
            1 => new Headline("ok", "Serving, and can lose one more server."),
            var spare => new Headline("ok", $"Serving, and can lose {spare} more servers."),
        };
    }

    /// <summary>Null unless more than one server leads.</summary>
    public static Headline? OfSeveralLeaders(int count) =>
        count > 1
            ? new("fault", $"{count} servers lead. If that lasts, their ensemble configurations and their data differ.")
            : null;

    // The largest number of voters of which any may fail. -1 if these are no quorum.
    private static int CountSpare(EnsembleConfig ensemble, long[] there)
    {
        if (!ensemble.Verifier.IsQuorum(there))
            return -1;
        if (there.Length > MaxCounted)
            return there.Length - (ensemble.Voters.Count / 2) - 1;
        var fewest = there.Length;
        for (var gone = 0u; gone < 1u << there.Length; gone++)
        {
            long[] left = [.. there.Where((_, place) => (gone & (1u << place)) == 0)];
            if (!ensemble.Verifier.IsQuorum(left))
                fewest = Math.Min(fewest, BitOperations.PopCount(gone));
        }

        return fewest - 1;
    }
}
