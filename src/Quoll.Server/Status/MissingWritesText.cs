using Quoll.Server.Config;
using Quoll.Storage;

namespace Quoll.Server.Status;

/// <summary>Tells an operator why a server that lacks confirmed writes waits, and how to end that.</summary>
internal static class MissingWritesText
{
    private const string ForObserver = "It copies them from the leader, if that runs Quoll";

    public static string Advice(ServerConfig config) =>
        config.Quorum is { Ensemble: not null, Self.IsObserver: true } ? ForObserver : ForVoter(config);

    private static string ForVoter(ServerConfig config) =>
        "It copies them from a leader that has them, and does not lead until then. If the ensemble has no leader, "
        + "start the other voters. If they are gone for good, stop this server, delete "
        + $"{Path.Combine(config.Storage.DataDir, DataFiles.Version, MemberNotes.History)} and start it again: "
        + "clients then lose these writes";
}
