using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>Lists only the ephemeral children of a znode, or only the others.</summary>
internal sealed class FilteredLists(DataTree tree, AccessControl access, StepWork work)
{
    /// <summary>
    /// The children that the current request lists; null where it may not. A multi is answered in one step, and may
    /// name the same large parent thousands of times.
    /// </summary>
    private readonly Dictionary<(int Node, ListFilter Filter), List<int>?> _matching = [];

    /// <summary>Reads what follows the path and the watch of a read.</summary>
    public static ListFilter ReadFilter(OpCode op, scoped ref JuteReader reader) =>
        op == OpCode.FilteredList ? (ListFilter)reader.ReadByte() : ListFilter.All;

    /// <summary>A filter shows a part of each child's stat, so the client must be allowed to read them all.</summary>
    public ErrorCode Check(int node, ListFilter filter, ProvedIdentity[] identities)
    {
        if (filter > ListFilter.Ephemeral)
            return ErrorCode.BadArguments;
        if (!_matching.TryGetValue((node, filter), out var children))
            _matching[(node, filter)] = children = Match(node, filter, identities);
        return children is null ? ErrorCode.NoAuth : ErrorCode.Ok;
    }

    /// <summary>Writes a list that has passed <see cref="Check"/>.</summary>
    public void Write(ref JuteWriter writer, int node, ListFilter filter)
    {
        var children = _matching[(node, filter)]!;
        writer.WriteInt(children.Count);
        foreach (var child in children)
            writer.WriteBytes(tree.NameOf(child));
    }

    public void EndRequest() => _matching.Clear();

    private List<int>? Match(int node, ListFilter filter, ProvedIdentity[] identities)
    {
        work.Add(tree.ChildCountOf(node));
        var children = new List<int>();
        for (var child = tree.FirstChildOf(node); child != 0; child = tree[child].NextSibling)
        {
            if (!access.Allows(tree.Acls[tree[child].Acl], Permissions.Read, identities))
                return null;
            var isEphemeral = tree.OwnerTypes.KindOf(tree.PersistedStatOf(child).EphemeralOwner) == OwnerKind.Session;
            if (isEphemeral == (filter == ListFilter.Ephemeral))
                children.Add(child);
        }

        return children;
    }
}
