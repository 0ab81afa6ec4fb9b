namespace Quoll.Core.Sessions;

/// <summary>
/// The sessions that ended recently. With local sessions, a leader may receive requests of sessions that it does not know. It must not take
/// the last requests of an ended session for those of a local one.
/// </summary>
internal sealed class EndedSessions
{
    /// <summary>Far more than can end while a request is in transit.</summary>
    private const int Max = 10_000;

    private readonly HashSet<long> _ids = [];
    private readonly Queue<long> _order = new();

    public void Add(long id)
    {
        if (!_ids.Add(id))
            return;
        _order.Enqueue(id);
        if (_order.Count > Max)
            _ids.Remove(_order.Dequeue());
    }

    public bool Contains(long id) => _ids.Contains(id);
}
