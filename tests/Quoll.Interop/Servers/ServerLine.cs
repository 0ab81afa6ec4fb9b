namespace Quoll.Interop.Servers;

/// <summary>The <c>server.N</c> entry of a server in an ensemble configuration.</summary>
internal sealed record ServerLine(int Number, string Host, int QuorumPort, int ElectionPort)
{
    public bool Votes { get; init; } = true;

    /// <summary>The address for clients; null if the line does not name it.</summary>
    public string? Clients { get; init; }

    public static ServerLine WithFreePorts(int number, ServerProcess server) =>
        new(number, $"{server.Place.Address}", LoopbackPorts.Free(), LoopbackPorts.Free()) { Clients = server.Address };

    public override string ToString() =>
        $"server.{Number}={Host}:{QuorumPort}:{ElectionPort}:{(Votes ? "participant" : "observer")}"
        + (Clients is null ? "" : $";{Clients}");
}
