using Quoll.Server.Config;
using Quoll.Storage;

namespace Quoll.Server.Status;

/// <summary>Tells an operator why a server that lacks confirmed writes waits, and how to end that.</summary>
internal static class MissingWritesText
{
    public static string Advice(ServerConfig config) =>
        "It copies them from a leader that has them, and does not lead until then. If the ensemble has no leader, "
        + "start the other voters. If they are gone for good, stop this server, delete "
        + $"{Path.Combine(config.Storage.DataDir, DataFiles.Version, MemberNotes.History)} and start it again: "
        + "clients then lose these writes";
}
