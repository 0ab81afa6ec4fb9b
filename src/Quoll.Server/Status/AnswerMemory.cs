using Quoll.Core;
using Quoll.Server.Loop;

namespace Quoll.Server.Status;

/// <summary>Estimates the memory of the answers that grow with the server's load, in bytes.</summary>
internal static class AnswerMemory
{
    public const string Refusal = "the server has too little free memory for the reply; see docs/operate/memory.md";

    /// <summary>A byte of an answer is copied into growing buffers, into strings of UTF-16, and back.</summary>
    public const int Copies = 8;

    /// <summary>The objects around a path, and its session.</summary>
    public const int OfPath = 96;

    private const int ShortText = 32 * 1024;

    /// <summary>For a finished answer that waits for its caller. Short ones are never refused.</summary>
    public static long OfText(string text) => text.Length <= ShortText ? 0 : 3L * text.Length;

    public static async Task<bool> TryReserveAsync(
        Func<Introspection, long>? needs, PeerLoop loop, MemoryReservation memory) =>
        needs is null || memory.TryAdd(await loop.AskAsync(peer => needs(peer.Introspection)));

    /// <summary>For an answer with about this many bytes for each connection.</summary>
    public static Func<Introspection, long> OfClients(int length) =>
        about => (long)about.ConnectionCount * length * Copies;

    /// <summary>For the sessions and connections in <c>dump</c>.</summary>
    public static long OfDump(Introspection about) =>
        (32L * (about.Sessions.Count + about.LocalSessionCount) * Copies) + (8L * about.ConnectionCount);
}
