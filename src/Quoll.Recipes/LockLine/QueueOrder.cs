using Quoll.Protocol.Records;

namespace Quoll.Recipes.LockLine;

/// <summary>A contender's position in a queue.</summary>
/// <param name="IsThere">True if its znode exists. If not, another client deleted it, or its session has ended.</param>
/// <param name="Blocker">The znode that must be deleted before it is the contender's turn; null if it is.</param>
/// <param name="Position">The number of znodes ahead that block the contender. The count ends at three, or at
/// the number of leases if that is higher.</param>
/// <param name="Second">The blocker before the nearest one; null if there is none to watch.</param>
/// <param name="MayGainBlocker">True if a blocker that is not listed can still appear beside the counted ones. See
/// <see cref="QueueEntry.MayShareItsNumber"/>.</param>
internal readonly record struct QueuePosition(
    bool IsThere, string? Blocker, int Position, string? Second, bool MayGainBlocker)
{
    public bool IsTurn => IsThere && Blocker is null;
}

/// <summary>
/// Decides whose turn it is, from the names of a queue's znodes alone. Each contender watches only the two nearest
/// znodes ahead that block it, so that a release wakes two contenders and not all.
/// Pass the names through a <see cref="ContenderFilter"/> first. The contenders of a session share one object, so a
/// position must not cost a pass over all names.
/// </summary>
internal sealed class QueueOrder(string[] names)
{
    /// <summary>A contender watches two blockers, and must know whether there are more.</summary>
    private const int MaxCounted = 3;

    /// <summary>A total order, unlike that of the turns, which is a circle because the numbers wrap.</summary>
    private static readonly Comparer<QueueEntry> ByNumber = Comparer<QueueEntry>.Create(static (one, other) =>
        one.Number == other.Number ? string.CompareOrdinal(one.Name, other.Name) : one.Number.CompareTo(other.Number));

    private readonly QueueEntry[] _entries = [.. Parse(names).Order(ByNumber)];
    private readonly Dictionary<(QueueKind Recipe, QueueKind Own), QueueEntry[]> _rivals = [];

    public string[] Names => names;

    /// <summary>The stat of the queue's znode.</summary>
    public Stat Stat { get; init; }

    public QueuePosition PositionOf(string ours, QueueKind recipe, int leases = 1)
    {
        if (!QueueEntry.TryParse(ours, out var own))
            throw new ArgumentException(
                $"'{ours}' is not a lock or election znode: its name does not end in a sequence number.",
                nameof(ours));
        var isThere = Array.BinarySearch(_entries, own, ByNumber) >= 0;
        var position = 0;
        var mayGainBlocker = false;
        QueueEntry? nearest = null, second = null;
        foreach (var entry in BlockersOf(own, recipe).Take(Math.Max(MaxCounted, leases)))
        {
            position++;
            mayGainBlocker |= entry.MayShareItsNumber(own.Kind);
            if (nearest is null)
                nearest = entry;
            else
                second ??= entry;
        }

        var blocker = own.Kind == QueueKind.Lease && position < leases ? null : nearest?.Name;
        var needsLastList = nearest?.MayShareItsNumber(own.Kind) == true;
        return new QueuePosition(isThere, blocker, position, needsLastList ? null : second?.Name, mayGainBlocker);
    }

    /// <summary>
    /// The nearest comes first. Readers wait for earlier writers only. If they waited for later ones too, both would be
    /// deadlocked (kazoo 649). Two entries with the same number block each other (<see cref="SpentNumbers"/>).
    /// </summary>
    public IEnumerable<QueueEntry> BlockersOf(QueueEntry own, QueueKind recipe)
    {
        var rivals = RivalsOf(recipe, own.Kind);
        var found = Array.BinarySearch(rivals, own, ByNumber);
        var end = found < 0 ? ~found : found;
        while (end < rivals.Length && rivals[end].Number == own.Number)
            end++;
        return Enumerable.Range(1, rivals.Length).Select(back => rivals[(end - back + rivals.Length) % rivals.Length])
            .TakeWhile(entry => entry.IsBefore(own) || entry.Number == own.Number).Where(entry => entry != own);
    }

    /// <summary>The children that concern a kind of recipe. A leader may take a lock on its election's path.</summary>
    public static IEnumerable<string> SeenBy(QueueKind recipe, IEnumerable<string> children) =>
        recipe == QueueKind.Latch ? children : children.Where(name => !QueueEntry.IsLatch(name));

    /// <summary>The entries of a queue, in order.</summary>
    public static List<QueueEntry> Sorted(IEnumerable<string> children)
    {
        var entries = Parse(children).ToList();
        entries.Sort((one, other) => one.Number == other.Number
            ? string.CompareOrdinal(one.Name, other.Name)
            : one.IsBefore(other) ? -1 : 1);
        return entries;
    }

    private static IEnumerable<QueueEntry> Parse(IEnumerable<string> children)
    {
        foreach (var child in children)
        {
            if (QueueEntry.TryParse(child, out var entry))
                yield return entry;
        }
    }

    // The entries that block such a contender if they are ahead of it.
    private QueueEntry[] RivalsOf(QueueKind recipe, QueueKind own)
    {
        lock (_rivals)
        {
            if (!_rivals.TryGetValue((recipe, own), out var rivals))
                _rivals[(recipe, own)] = rivals = Array.FindAll(_entries, IsRival);
            return rivals;
        }

        bool IsRival(QueueEntry entry) => (recipe == QueueKind.Latch || entry.Kind != QueueKind.Latch)
            && (entry.Kind, own) is not (QueueKind.Shared, QueueKind.Shared);
    }
}
