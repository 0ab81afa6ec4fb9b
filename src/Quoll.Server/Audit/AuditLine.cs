using System.Globalization;
using System.Text;
using Quoll.Core.Access;
using Quoll.Core.Requests;
using Quoll.Protocol;
using Quoll.Protocol.Jute;

namespace Quoll.Server.Audit;

/// <summary>The values of one line of the audit log, named and ordered as in Apache's server. Null values are left out.</summary>
/// <param name="Operation">The name of the operation.</param>
/// <param name="Result">success, failure or invoked.</param>
internal sealed record AuditLine(string Operation, string Result)
{
    public const string Success = "success";
    public const string Failure = "failure";
    public const string Invoked = "invoked";

    private static readonly (Permissions Permission, char Letter)[] Letters =
    [
        (Permissions.Create, 'c'), (Permissions.Delete, 'd'), (Permissions.Read, 'r'), (Permissions.Write, 'w'), (Permissions.Admin, 'a'),
    ];

    public string? Session { get; init; }

    public IReadOnlyList<string> Users { get; init; } = [];

    public string? Address { get; init; }

    public string? Znode { get; init; }

    public string? ZnodeType { get; init; }

    public string? Acl { get; init; }

    /// <summary>The reason why the operation failed. Apache's lines do not have it.</summary>
    public string? Reason { get; init; }

    /// <summary>Returns the line of an operation that the peer has finished.</summary>
    public static AuditLine Of(AuditRecord record, bool hasReasons) =>
        new(record.Command ?? OperationOf(record.Op), ResultOf(record))
        {
            Session = "0x" + record.SessionId.ToString("x", CultureInfo.InvariantCulture),
            Users = record.Address is null ? [Environment.UserName] : UsersOf(record.Identities),
            Address = record.Address,
            Znode = record.Path is { } path ? JavaText.Decode(path) : null,
            ZnodeType = TypeOf(record.Mode),
            Acl = record.Acl is { } acl ? TextOf(acl) : null,
            Reason = record.Login is { } login ? $"scheme {login.Scheme}{(login.User is null ? "" : $", user {login.User}")}"
                : hasReasons && record.Error != ErrorCode.Ok ? record.Error.ToString()
                : null,
        };

    /// <summary>Returns the names of the identities in the order in which Java's concurrent hash table has them.</summary>
    public static string[] UsersOf(ProvedIdentity[] identities)
    {
        var buckets = 16;
        while (identities.Length >= buckets / 4 * 3)
            buckets *= 2;
        return
        [
            .. identities.OrderBy(identity => BucketOf(identity, buckets)).Select(AccessControl.NameOf)
                .Where(name => !string.IsNullOrWhiteSpace(name)),
        ];
    }

    private static int BucketOf(ProvedIdentity identity, int buckets)
    {
        var hash = unchecked((((17 * 37) + HashOf(identity.Scheme)) * 37) + HashOf(identity.Name));
        return (hash ^ (hash >>> 16)) & (buckets - 1);
    }

    private static int HashOf(string text)
    {
        var hash = 0;
        foreach (var character in text)
            hash = unchecked((hash * 31) + character);
        return hash;
    }

    private static string ResultOf(AuditRecord record) => record switch
    {
        { Command: not null } => Invoked,
        { Error: ErrorCode.Ok } => Success,
        _ => Failure,
    };

    private static string OperationOf(OpCode op) => op switch
    {
        OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl => "create",
        OpCode.Delete => "delete",
        OpCode.SetData => "setData",
        OpCode.SetAcl => "setAcl",
        OpCode.Multi => "multiOperation",
        OpCode.Reconfig => "reconfig",
        OpCode.CloseSession => "ephemeralZNodeDeletionOnSessionCloseOrExpire",
        OpCode.Auth => "authFailure",
        OpCode.Maintain => "endSession",
        _ => throw new System.Diagnostics.UnreachableException($"the audit log has no name for {op}"),
    };

    private static string? TypeOf(CreateMode? mode) => mode switch
    {
        CreateMode.Persistent => "persistent",
        CreateMode.PersistentSequential => "persistent_sequential",
        CreateMode.Ephemeral => "ephemeral",
        CreateMode.EphemeralSequential => "ephemeral_sequential",
        CreateMode.Container => "container",
        CreateMode.PersistentTtl => "persistent_with_ttl",
        CreateMode.PersistentSequentialTtl => "persistent_sequential_with_ttl",
        _ => null,   // none, or a client's invalid number
    };

    // Like Apache's server, without anything between two entries. Hashes of passwords are replaced as in the answer to getACL. Clients send
    // a name with "auth" as well, often with the password itself, although servers ignore it.
    private static string TextOf(byte[] entries)
    {
        var text = new StringBuilder();
        var reader = new JuteReader(entries);
        while (!reader.AtEnd)
        {
            var entry = Protocol.Records.Acl.Read(ref reader);
            var granted = (Permissions)entry.Perms;
            var scheme = TextOf(entry.Id.Scheme);
            var name = TextOf(entry.Id.Name);
            if (scheme is "digest" or "auth" && name.IndexOf(':', StringComparison.Ordinal) is >= 0 and var colon)
                name = name[..colon] + ":x";
            text.Append(scheme).Append(':').Append(name).Append(':');
            text.AppendJoin("", Letters.Where(each => granted.HasFlag(each.Permission)).Select(each => each.Letter));
        }

        return text.ToString();
    }

    private static string TextOf(JuteBytes bytes) => bytes.IsNull ? "null" : bytes.ToString();
}
