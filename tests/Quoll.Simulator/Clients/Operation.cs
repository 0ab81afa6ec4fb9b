using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Simulator.Clients;

/// <summary>A request of a client, and its reply.</summary>
internal sealed class Operation(OpCode op, string path)
{
    public OpCode Op { get; } = op;

    public string Path { get; } = path;

    /// <summary>The data that a change writes, or that a read returned.</summary>
    public string? Value { get; set; }

    /// <summary>The version that a change expects, or the limit of a recursive removal; -1 for any.</summary>
    public int Version { get; init; } = -1;

    public bool Ephemeral { get; init; }

    public bool Sequential { get; init; }

    public bool Watch { get; init; }

    /// <summary>The operations of a multi.</summary>
    public IReadOnlyList<Operation> Parts { get; init; } = [];

    /// <summary>For a read: the sync right before it.</summary>
    public Operation? Sync { get; init; }

    public int Client { get; set; }

    public long Session { get; set; }

    public int Xid { get; set; }

    public long Invoked { get; set; }

    /// <summary>
    /// The server that accepted the request, its <see cref="SimServer.Life"/>, and the request's place among all accepted ones.
    /// </summary>
    public (long Server, int Life, int Place) Taken { get; set; }

    /// <summary>The time of the reply; null if there was none, so that the outcome is unknown.</summary>
    public long? Returned { get; set; }

    /// <summary>The epoch of the server when it accepted the request.</summary>
    public long Epoch { get; set; }

    /// <summary>For a request without a reply: the first later resumption of its session.</summary>
    public Greeting? Resumed { get; set; }

    /// <summary>
    /// The server has said farewell without a reply, and so claims that it has not executed the request.
    /// </summary>
    public bool IsDisowned { get; set; }

    public ErrorCode Error { get; set; }

    /// <summary>The zxid in the reply's header.</summary>
    public long Zxid { get; set; }

    /// <summary>The znode's Stat in the reply.</summary>
    public Stat? Stat { get; set; }

    public string? CreatedPath { get; set; }

    public IReadOnlyList<string> Children { get; set; } = [];

    public bool IsChange => Op is OpCode.Create or OpCode.Delete or OpCode.SetData or OpCode.Multi
        or OpCode.CloseSession or OpCode.CheckNotExists or OpCode.CreateIfNotExists or OpCode.RemoveRecursive;

    /// <summary>The server refused the request because its disk was full. The request has no place in the order of changes.</summary>
    public bool FoundNoRoom => Error == ErrorCode.SystemError;

    public void OnTaken(SimServer server, int place) =>
        (Taken, Epoch) = ((server.Id, server.Tenure, place), server.Mirror.Epoch);

    public override string ToString() => $"client {Client}, session 0x{Session:x}, request {Xid}: {Op} {Path} {Value}, "
        + $"{Invoked / 1000.0:F3} to {Returned / 1000.0:F3}";
}

/// <summary>Something that a client received.</summary>
internal abstract record Heard
{
    internal sealed record Reply(Operation Operation) : Heard;

    /// <summary>A watch fired.</summary>
    internal sealed record Event(EventType Type, string Path, long Zxid) : Heard;

    /// <summary>The connection has a session. Missed events come next.</summary>
    internal sealed record Connected(bool IsNew, long Session, long Asked) : Heard;

    /// <summary>The session has ended, with all its watches.</summary>
    internal sealed record Ended : Heard;
}
