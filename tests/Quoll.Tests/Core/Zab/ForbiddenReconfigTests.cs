using Quoll.Protocol;
using static Quoll.Tests.Core.Zab.ServerLines;

namespace Quoll.Tests.Core.Zab;

/// <summary>A client without the permission for <c>reconfig</c> gets the errors in Apache's order.</summary>
public sealed class ForbiddenReconfigTests
{
    public static TheoryData<long, string?, string?, long, ErrorCode> Requests => new()
    {
        { 1, "no server", null, -1, ErrorCode.BadArguments },
        { 3, "no server", null, -1, ErrorCode.BadArguments },
        { 1, null, "1,2", -1, ErrorCode.BadArguments },
        { 1, Line(4, "observer"), null, 7, ErrorCode.BadVersion },
        { 3, "no server", null, 7, ErrorCode.BadVersion },
        { 3, $"{Line(7)},{Line(8)}", "1,2", -1, ErrorCode.NewConfigNoQuorum },
        { 1, Line(4, "observer"), null, -1, ErrorCode.NoAuth },
        { 3, Line(4, "observer"), null, -1, ErrorCode.NoAuth },
    };

    [Theory, MemberData(nameof(Requests))]
    public void The_permission_is_checked_last_and_no_refusal_costs_a_transaction(
        long server, string? joining, string? leaving, long version, ErrorCode error)
    {
        using var ensemble = new SteppedEnsemble(
            SteppedServer.Config(3), options => options with { ReconfigEnabled = true });
        ensemble.Run();
        var client = ensemble.Client(server);
        ensemble.Run();
        var before = ensemble[3].Peer.LastProcessed;

        Assert.Equal(error, ensemble.Ask(client, Ask.Reconfig(joining, leaving, null, version)));

        ensemble.Run();
        Assert.Equal(before, ensemble[3].Peer.LastProcessed);
    }
}
