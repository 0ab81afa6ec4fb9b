using System.Runtime.CompilerServices;
using Quoll.Client;
using Quoll.Recipes.Watching;

namespace Quoll.Recipes.Membership;

/// <summary>The data that a registration wants in its znode.</summary>
/// <param name="Data">The data.</param>
/// <param name="Pulse">Wakes the registration's loop.</param>
internal sealed record Wish(byte[] Data, Pulse Pulse)
{
    private static long _count;

    /// <summary>Grows with each wish: the later one has the larger number.</summary>
    public long Number { get; } = Interlocked.Increment(ref _count);
}

/// <summary>
/// Registrations of the same znode in the same session, for example because a program started a component twice. The znode has the data
/// that was given last, and the last registration to end deletes it.
/// </summary>
internal sealed class SharedWishes
{
    private static readonly ConditionalWeakTable<ZooKeeperSession, SharedWishes> BySession = [];
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Dictionary<Registrar, Wish>> _byPath = [];

    /// <summary>Adds a registration's wish, and returns the data that the znode should have.</summary>
    public static byte[] Add(ZooKeeperSession session, string path, Registrar who, Wish wish)
    {
        var all = BySession.GetOrCreateValue(session);
        lock (all._gate)
        {
            if (!all._byPath.TryGetValue(path, out var wishes))
                all._byPath[path] = wishes = [];
            wishes[who] = wish;
            return wishes.Values.MaxBy(other => other.Number)!.Data;
        }
    }

    /// <summary>Removes a registration's wish. Returns true if it was the last one.</summary>
    public static bool Remove(ZooKeeperSession session, string path, Registrar who)
    {
        var all = BySession.GetOrCreateValue(session);
        Wish[] others;
        lock (all._gate)
        {
            if (!all._byPath.TryGetValue(path, out var wishes))
                return true;
            wishes.Remove(who);
            others = [.. wishes.Values];
            if (others.Length == 0)
                all._byPath.Remove(path);
        }

        foreach (var other in others)
            other.Pulse.Set();
        return others.Length == 0;
    }
}
