namespace Quoll.Simulator.Slow;

/// <summary>The condition that servers meet in one round of a <see cref="SlowRun"/>.</summary>
public enum Hardship
{
    /// <summary>Bulk writes fill all lines for seconds.</summary>
    Bulk,

    /// <summary>Bulk writes fill the lines of one learner, often for longer than a session's timeout.</summary>
    Lag,

    /// <summary>Each fsync takes up to 1.5 s on all servers, and a follower is killed.</summary>
    SlowDisks,

    /// <summary>All disks are full for longer than <c>syncLimit</c>.</summary>
    FullDisks,

    /// <summary>Thousands of sessions expire together, on throttled processors.</summary>
    Expiry,

    /// <summary>A rolling restart changes the timeouts. The leader may be cut off before its turn.</summary>
    Restarts,

    /// <summary>A distant leader stops in order.</summary>
    Stop,

    /// <summary>A follower that the quorum needs is paused for less than <c>syncLimit</c>.</summary>
    Pause,

    /// <summary>While lines are full, single connections stall or break, and a server may be cut off.</summary>
    Links,

    /// <summary>One learner falls behind by more than its master may keep in memory.</summary>
    Backlog,

    /// <summary>During bulk writes, a learner's disk hangs for longer than a session's timeout.</summary>
    StalledDisk,

    /// <summary>The same, with more writes than the learner may keep in memory.</summary>
    DiskBacklog,

    /// <summary>Clients stop while the server sends them events and replies.</summary>
    FrozenClients,

    /// <summary>A client reads one reply for three timeouts, and sends no ping.</summary>
    LongReply,
}
