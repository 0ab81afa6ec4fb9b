namespace Quoll.Server;

/// <summary>Describes the resources of the process that the server may use and change.</summary>
/// <param name="Memory">Returns the server's memory for the operator's limit of the tree, or for 0 without one.</param>
/// <param name="Variable">Returns the value of an environment variable that is meant for the server.</param>
/// <param name="OwnsHeap">The server may force collections, and set the limit of the heap.</param>
internal sealed record ProcessShare(Func<long, ProcessMemory> Memory, Func<string, string?> Variable, bool OwnsHeap)
{
    /// <summary>The process also has a client, which by default knows no other server.</summary>
    public bool HasOwnClient { get; private init; }

    /// <summary>The share of <c>quoll serve</c>.</summary>
    public static ProcessShare Whole { get; } =
        new(_ => ProcessMemory.Own, Environment.GetEnvironmentVariable, OwnsHeap: true);

    /// <summary>
    /// The share of an embedded server. Variables such as <c>NOTIFY_SOCKET</c> are the application's.
    /// </summary>
    public static ProcessShare Guest { get; } =
        new(tree => ProcessMemory.Own.OfGuest(tree), _ => null, OwnsHeap: false) { HasOwnClient = true };
}
