namespace Quoll.Simulator;

/// <summary>
/// A hash (FNV-1a) of all that the servers send, with the time, the sender and the receiver. If a change of the servers
/// leaves the hash of a seed as it is, it has not changed their behaviour in that run.
/// </summary>
internal sealed class SentBytes
{
    private const ulong Prime = 0x100000001b3;

    public ulong Hash { get; private set; } = 0xcbf29ce484222325;

    /// <param name="now">The time.</param>
    /// <param name="from">The server that sends.</param>
    /// <param name="to">The server that receives; 0 for a client.</param>
    /// <param name="bytes">The bytes.</param>
    public void Add(long now, long from, long to, ReadOnlySpan<byte> bytes)
    {
        var hash = Hash;
        foreach (var number in (ReadOnlySpan<long>)[now, from, to])
            hash = (hash ^ (ulong)number) * Prime;
        foreach (var each in bytes)
            hash = (hash ^ each) * Prime;
        Hash = hash;
    }
}
