namespace Quoll.Server.Host;

internal enum ServerEndKind
{
    /// <summary>The server was told to stop, and all received changes are on disk.</summary>
    Stopped,

    /// <summary>The disk has failed, the memory has run out, or an invariant was broken.</summary>
    Failed,
    UnusableKeys,
    UnusableData,
    UnusablePort,
}

/// <summary>Why a server no longer runs.</summary>
/// <param name="Kind">The kind of the cause.</param>
/// <param name="Refusal">Explains a start that has failed. A running server logs its own failure.</param>
internal sealed record ServerEnd(ServerEndKind Kind, string? Refusal = null);
