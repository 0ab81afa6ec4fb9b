using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Client.Requests;

/// <summary>
/// A server's answer to an operator: how many connections or sessions it closes, and why it refuses; null if it does
/// not.
/// </summary>
internal sealed record Maintained(int Count, string? Refusal);

/// <summary>A request of the program <c>quoll</c>, which only Quoll's servers know.</summary>
internal sealed class MaintainRequest(
    MaintenanceAction action, long argument) : Request<Maintained>(OpCode.Maintain, "", null)
{
    public override void WriteBody(scoped ref JuteWriter writer, Span<byte> room) =>
        writer.Write(new MaintenanceRequest((int)action, argument));

    protected override void ReadBody(scoped ref JuteReader reader)
    {
        var response = MaintenanceResponse.Read(ref reader);
        Result = new Maintained(response.Count, response.Refusal.IsNull ? null : response.Refusal.ToString());
    }
}
