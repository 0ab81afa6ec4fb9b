namespace Quoll.Core.Zab;

/// <summary>The end of a role.</summary>
/// <param name="Cause">The kind of reason.</param>
/// <param name="Text">The reason, for the log.</param>
/// <param name="Next">What the server does once its memory equals its disk.</param>
internal sealed record RoleEnd(EndCause Cause, string Text, NextRole Next);

/// <summary>How a server finds its next role.</summary>
/// <param name="Avoid">A server that it could not follow, and does not vote for at first.</param>
internal abstract record NextRole(long? Avoid = null)
{
    public sealed record Elect(long? Avoid = null) : NextRole(Avoid);

    /// <summary>The named server leads, without an election.</summary>
    public sealed record Appoint(long Server) : NextRole;

    /// <summary>By an election after a pause, because following the same server at once would fail again.</summary>
    public sealed record Rest(Instant Until, long? Avoid) : NextRole(Avoid);

    /// <summary>By an election, once its disk has free space.</summary>
    public sealed record AwaitDisk : NextRole;
}
