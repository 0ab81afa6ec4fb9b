using Quoll.Protocol.Jute;

namespace Quoll.Protocol.Records;

/// <summary>An operator asks one server for these actions by <see cref="OpCode.Maintain"/>.</summary>
internal enum MaintenanceAction
{
    /// <summary>The leader hands over to the server whose id is the argument.</summary>
    HandOver = 1,

    /// <summary>The server closes as many connections as the argument says.</summary>
    Shed = 2,

    /// <summary>While this connection lasts, the word <c>view</c> has its rights if it shows the argument.</summary>
    SetPass = 3,

    /// <summary>
    /// The leader proposes the end of the session whose id is the argument. It answers before the commit.
    /// </summary>
    EndSession = 4,
}

[JuteRecord] internal readonly partial record struct MaintenanceRequest(int Action, long Argument);

/// <summary>How many connections or sessions the server closes, and why it refuses; null if it does not.</summary>
[JuteRecord] internal readonly partial struct MaintenanceResponse(int count, JuteBytes refusal);

/// <summary>
/// The last frame of a connection that a server closes in order: it has executed no request that it has not answered.
/// The frame is the answer to a ping, with a zxid of its own, so that other clients ignore it.
/// </summary>
internal static class Farewell
{
    public const long Zxid = -2;
}
