using Quoll.Protocol;
using Quoll.Tools.Transactions;

namespace Quoll.Admin.Api;

/// <summary>Recognizes changes of ephemeral znodes. The log names a znode's owner only when it is created.</summary>
internal sealed class LoggedOwners
{
    private const int MaxCharacters = 500_000;

    private readonly Dictionary<string, long> _owners = [];
    private int _characters;

    /// <summary>Takes the next change, and returns it with the session that owns its znode, if that is known.</summary>
    public LoggedChange WithSession(LoggedChange change)
    {
        if (change is not { Path: { } path, Header: var header })
            return change;
        var isCreated = change.Kind == "create" && change.Owner == header.ClientId;
        var isOwn = isCreated || (OpCode)header.Type == OpCode.CloseSession;
        var owner = isOwn ? header.ClientId : _owners.GetValueOrDefault(path);
        if (isCreated && _characters < MaxCharacters && _owners.TryAdd(path, owner))
            _characters += path.Length;
        if (change.Kind == "delete" && _owners.Remove(path))
            _characters -= path.Length;
        return owner == change.Owner ? change : change with { Owner = owner };
    }
}
