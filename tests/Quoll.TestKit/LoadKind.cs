namespace Quoll.TestKit;

/// <summary>A load or a condition that makes a server need memory. <see cref="LoadPlan"/> combines them.</summary>
internal enum LoadKind
{
    /// <summary>Values grow or shrink in passes. After each pass, a few keep their length for good.</summary>
    Drift,

    /// <summary>Ephemeral znodes fill the tree to its limit.</summary>
    FullTree,

    /// <summary>Many clients watch one subtree each, and the changes alternate between the subtrees.</summary>
    FanOut,

    /// <summary>Sessions with many ephemeral znodes close while many clients watch these.</summary>
    Ephemerals,

    /// <summary>A few clients watch very many paths.</summary>
    Watches,

    /// <summary>Many clients write a large value at once.</summary>
    Burst,

    SlowReaders,

    SlowWriters,

    /// <summary>Very many clients connect, read once, and stay.</summary>
    Connections,

    SlowDisks,

    SlowLinks,

    /// <summary>Operators poll the commands with the largest answers. Only on real servers.</summary>
    Admin,

    /// <summary>The clients of the other loads use TLS. Only on real servers.</summary>
    Tls,

    /// <summary>Clients load their caches over one <see cref="SharedLink"/>.</summary>
    BusyLink,

    /// <summary>Clients load their caches. A few of them pause for a sixth of their session timeout.</summary>
    PausedReaders,

    /// <summary>Each client pipelines many small reads behind a write, which waits for a slow disk.</summary>
    ReadsBehindWrite,

    /// <summary>Clients load their caches beside a full tree. Then others overwrite a large value at once.</summary>
    BurstBesideReaders,

    /// <summary>One of many watchers holds a lock, and stops while the events go on. Only on real servers.</summary>
    StoppedWatcher,
}
