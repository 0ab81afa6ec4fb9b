namespace Quoll.Server.Loop;

/// <summary>
/// Knows the connections whose replies wait. When the budget for replies is short, it closes those whose clients have
/// taken nothing for the longest time.
/// </summary>
internal sealed class StalledReaders(ReplyMemory memory)
{
    /// <summary>The time (ms) for which a client may take nothing while the reads of others wait for room.</summary>
    private const int Patience = 2_000;

    private readonly HashSet<ClientConnection> _behind = [];

    /// <summary>The replies of a connection have changed.</summary>
    public void Look(ClientConnection connection)
    {
        var isBehind = connection.HasWaitingReplies;
        if (isBehind == connection.IsBehind)
            return;
        connection.IsBehind = isBehind;
        if (isBehind && _behind.Add(connection))
            connection.WaitsSince = PeerLoop.Now;
        else
            _behind.Remove(connection);
    }

    /// <summary>Reads wait for room.</summary>
    public void CloseOverdue()
    {
        foreach (var connection in _behind.Where(each => PeerLoop.Now - each.WaitsSince > Patience).ToList())
            Close(connection);
    }

    /// <summary>Events cannot wait for room, so neither can this.</summary>
    public void KeepHardLimit()
    {
        while (memory.IsOverHardLimit && _behind.MinBy(each => each.WaitsSince.Milliseconds) is { } slowest)
            Close(slowest);
    }

    private void Close(ClientConnection connection)
    {
        if (connection.HasWaitingReplies)
            connection.AbortAsTooSlow();
        connection.IsBehind = false;
        _behind.Remove(connection);
    }
}
