using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Client;

/// <summary>Changes that the server makes together or not at all, by <see cref="ZooKeeperClient.CommitAsync"/>. It checks each change
/// against the result of those before it.</summary>
public sealed class Transaction
{
    private readonly List<Operation> _operations = [];

    /// <summary>The number of operations.</summary>
    public int Count => _operations.Count;

    internal IReadOnlyList<Operation> Operations => _operations;

    /// <summary>True if a recipe added the first operation, which messages therefore do not count.</summary>
    internal bool IsFenced { get; init; }

    /// <summary>Requires that a znode exists and that its version is <paramref name="version"/>; -1 stands for any version.</summary>
    public Transaction Check(string path, int version = -1) => Add(new(OpCode.Check, path, default, version, default));

    /// <summary>Creates a znode.</summary>
    public Transaction Create(string path, ReadOnlyMemory<byte> data = default, CreateOptions options = default)
    {
        options.Validate();
        if (options.CreatesParents)
            throw new ArgumentException("A transaction cannot create missing parents. Create them first, or in the same transaction.");
        Paths.Validate(path, options.IsSequential);

        // Not create2, although it returns a stat: Apache's servers before 3.8.2 then skip the whole transaction if they follow a newer
        // leader (ZOOKEEPER-4026).
        var opCode = options.OpCode == OpCode.Create2 ? OpCode.Create : options.OpCode;
        _operations.Add(new(opCode, path, data, 0, options));
        return this;
    }

    /// <summary>Sets a znode's data if its version is <paramref name="version"/>; -1 stands for any version.</summary>
    public Transaction Set(string path, ReadOnlyMemory<byte> data, int version = -1) =>
        Add(new(OpCode.SetData, path, data, version, default));

    /// <summary>Deletes a znode if its version is <paramref name="version"/>; -1 stands for any version.</summary>
    public Transaction Delete(string path, int version = -1) => Add(new(OpCode.Delete, path, default, version, default));

    /// <summary>Adds all operations of another transaction.</summary>
    public Transaction Append(Transaction other)
    {
        ArgumentNullException.ThrowIfNull(other);
        _operations.AddRange(other._operations);
        return this;
    }

    internal Transaction CreateIfNotExists(string path) =>
        Add(new(OpCode.CreateIfNotExists, path, default, 0, default));

    // On the wire, this is a delete with the limit in place of the version.
    internal Transaction RemoveRecursive(string path) =>
        Add(new(OpCode.RemoveRecursive, path, default, int.MaxValue, default));

    private Transaction Add(Operation operation)
    {
        Paths.Validate(operation.Path);
        _operations.Add(operation);
        return this;
    }

    internal readonly record struct Operation(
        OpCode OpCode, string Path, ReadOnlyMemory<byte> Data, int Version, CreateOptions Options)
    {
        public bool LacksAcl => Options.Acl is null && OpCode is OpCode.Create or OpCode.Create2
            or OpCode.CreateContainer or OpCode.CreateTtl or OpCode.CreateIfNotExists;

        /// <summary>True for a create, a delete and a <c>setACL</c>.</summary>
        public bool MayChangeAcl => OpCode is not (OpCode.SetData or OpCode.Check);
    }
}

/// <summary>The result of one operation of a transaction.</summary>
/// <param name="Path">The path of a znode that was created or set; null for checks and deletions.</param>
/// <param name="Stat">The stat, if the znode was set, or created as a container or with a TTL; otherwise null, since the server does not
/// return it.</param>
public readonly record struct TransactionResult(string? Path, Stat? Stat);

/// <summary>Reads that the server answers together, from one state of the tree, by <see cref="ZooKeeperClient.ReadManyAsync"/>.</summary>
public sealed class ReadBatch
{
    private readonly List<Read> _reads = [];

    internal IReadOnlyList<Read> Reads => _reads;

    /// <summary>Reads a znode's data and stat.</summary>
    public ReadBatch Get(string path) => Add(OpCode.GetData, path);

    /// <summary>Reads the names of a znode's children.</summary>
    public ReadBatch GetChildren(string path) => Add(OpCode.GetChildren, path);

    private ReadBatch Add(OpCode opCode, string path)
    {
        Paths.Validate(path);
        _reads.Add(new Read(opCode, path));
        return this;
    }

    internal readonly record struct Read(OpCode OpCode, string Path);
}

/// <summary>The result of one read of a <see cref="ReadBatch"/>.</summary>
/// <param name="Error">The read's error, or <see cref="ErrorCode.Ok"/>. A failed read does not affect the others.</param>
/// <param name="Znode">The znode, if its data was read.</param>
/// <param name="Children">The names, if the children were read.</param>
public readonly record struct ReadResult(ErrorCode Error, Znode? Znode, string[]? Children);
