using Quoll.Protocol;

namespace Quoll.Core.Tree;

/// <summary>Estimates the length of the log after a transaction, from those that were applied to a database.</summary>
/// <param name="precision">The bytes between two transactions that are remembered.</param>
internal sealed class LogSizes(long precision)
{
    private const int MaxPoints = 16 * 1024;

    private readonly Queue<(Zxid Zxid, long Total)> _points = new();
    private long _total;
    private long _nextPoint;

    public void OnApplied(Zxid zxid, int length)
    {
        if (_total >= _nextPoint)
        {
            if (_points.Count == MaxPoints)
                _points.Dequeue();
            _points.Enqueue((zxid, _total));
            _nextPoint = _total + precision;
        }

        _total += length;
    }

    /// <summary>A lower bound of the bytes of all later transactions.</summary>
    public long After(Zxid zxid) =>
        _points.Where(point => point.Zxid > zxid).Select(point => _total - point.Total).FirstOrDefault();
}
