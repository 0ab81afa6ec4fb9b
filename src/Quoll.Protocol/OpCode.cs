namespace Quoll.Protocol;

/// <summary>The operation that a client requests, and the type of a logged transaction: the numbers of <c>ZooDefs.OpCode</c>.</summary>
public enum OpCode
{
    CloseSession = -11,
    CreateSession = -10,
    Error = -1,
    Notification = 0,
    Create = 1,
    Delete = 2,
    Exists = 3,
    GetData = 4,
    SetData = 5,
    GetAcl = 6,
    SetAcl = 7,
    GetChildren = 8,
    Sync = 9,
    Ping = 11,
    GetChildren2 = 12,
    Check = 13,
    Multi = 14,
    Create2 = 15,
    Reconfig = 16,
    CheckWatches = 17,
    RemoveWatches = 18,
    CreateContainer = 19,
    DeleteContainer = 20,
    CreateTtl = 21,
    MultiRead = 22,
    Auth = 100,
    SetWatches = 101,
    Sasl = 102,
    GetEphemerals = 103,
    GetAllChildrenNumber = 104,
    SetWatches2 = 105,
    AddWatch = 106,
    WhoAmI = 107,

    // ClickHouse's extensions. No transaction has these types.
    FilteredList = 500,
    CheckNotExists = 501,
    CreateIfNotExists = 502,
    RemoveRecursive = 503,

    /// <summary>Quoll's own request for operators. Other servers close the connection.</summary>
    Maintain = 1001,
}
