namespace Quoll.Simulator.Slow;

/// <summary>
/// One direction of the line between two machines. Its connections take turns with one segment each, so they share the
/// bandwidth as TCP's do. A connection sends nothing while its receiver's window is full, or while it is stalled.
/// </summary>
/// <param name="simulation">The simulation.</param>
/// <param name="onSent">Takes each segment that has left its sender.</param>
internal sealed class SimLine(Simulation simulation, Action<SimLinkEnd, byte[]> onSent)
{
    /// <summary>In bytes per millisecond: 400 Mbit/s.</summary>
    public const int FullRate = 50_000;

    /// <summary>The bytes that a receiver buffers. No packet in the slow world is larger.</summary>
    private const int Window = 128 * 1024;

    private const int MinSegment = 1_460;
    private const int RetryMicroseconds = 500;

    private readonly List<(SimLinkEnd Sender, Queue<Message> Messages)> _flows = [];
    private bool _isRunning;

    /// <summary>In bytes per millisecond.</summary>
    public int Rate { get; set; } = FullRate;

    /// <summary>The time (µs) that a segment travels.</summary>
    public int Delay { get; set; }

    /// <summary>Sends bytes once the sender's step has ended, and calls <paramref name="then"/> afterwards.</summary>
    public void Send(SimLinkEnd sender, byte[] bytes, Action? then = null)
    {
        var messages = _flows.Find(flow => flow.Sender == sender).Messages;
        if (messages is null)
            _flows.Add((sender, messages = new Queue<Message>()));
        messages.Enqueue(new Message(sender.Server.BusyUntil, then) { Rest = bytes });
        if (!_isRunning)
            simulation.After(0, SendNext);
        _isRunning = true;
    }

    private static bool HasEnded(SimLinkEnd sender) => sender.Other.Closed || sender.Life != sender.Server.Life;

    private bool MaySend(SimLinkEnd sender, Message next) =>
        simulation.Now >= Math.Max(next.ReadyAt, sender.StalledUntil) && sender.Other.Unread < Window;

    private void SendNext()
    {
        _flows.RemoveAll(flow => flow.Messages.Count == 0 || HasEnded(flow.Sender));
        _isRunning = _flows.Count > 0;
        var index = _flows.FindIndex(flow => MaySend(flow.Sender, flow.Messages.Peek()));
        if (index < 0)
        {
            if (_isRunning)
                simulation.After(RetryMicroseconds, SendNext);
            return;
        }

        var (sender, messages) = _flows[index];
        var (segment, then) = TakeSegment(messages);
        simulation.After(segment.Length * 1000L / Rate, () =>
        {
            _flows.RemoveAt(index);
            _flows.Add((sender, messages));
            if (segment.Length > 0)
                onSent(sender, segment);
            then?.Invoke();
            SendNext();
        });
    }

    private (byte[] Bytes, Action? Then) TakeSegment(Queue<Message> messages)
    {
        var size = Math.Max(MinSegment, Rate);
        var segment = new List<byte>();
        Action? then = null;
        while (segment.Count < size && messages.TryPeek(out var message) && message.ReadyAt <= simulation.Now)
        {
            var length = Math.Min(size - segment.Count, message.Rest.Length);
            segment.AddRange(message.Rest.Span[..length]);
            message.Rest = message.Rest[length..];
            if (message.Rest.IsEmpty)
                then += messages.Dequeue().Then;
        }

        return ([.. segment], then);
    }

    private sealed record Message(long ReadyAt, Action? Then)
    {
        public ReadOnlyMemory<byte> Rest { get; set; }
    }
}
