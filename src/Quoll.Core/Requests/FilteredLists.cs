using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>Lists only the ephemeral children of a znode, or only the others.</summary>
internal sealed class FilteredLists(DataTree tree, AccessControl access)
{
    /// <summary>Reads what follows the path and the watch of a read.</summary>
    public static ListFilter ReadFilter(OpCode op, scoped ref JuteReader reader) =>
        op == OpCode.FilteredList ? (ListFilter)reader.ReadByte() : ListFilter.All;

    /// <summary>A filter shows a part of each child's stat, so the client must be allowed to read them all.</summary>
    public ErrorCode Check(int node, ListFilter filter, ProvedIdentity[] identities)
    {
        if (filter > ListFilter.Ephemeral)
            return ErrorCode.BadArguments;
        for (var child = tree.FirstChildOf(node); child != 0; child = tree[child].NextSibling)
        {
            if (!access.Allows(tree.Acls[tree[child].Acl], Permissions.Read, identities))
                return ErrorCode.NoAuth;
        }

        return ErrorCode.Ok;
    }

    public void Write(ref JuteWriter writer, int node, ListFilter filter)
    {
        writer.WriteInt(Matching(node, filter).Count());
        foreach (var child in Matching(node, filter))
            writer.WriteBytes(tree.NameOf(child));
    }

    private IEnumerable<int> Matching(int node, ListFilter filter)
    {
        for (var child = tree.FirstChildOf(node); child != 0; child = tree[child].NextSibling)
        {
            var isEphemeral = tree.OwnerTypes.KindOf(tree.PersistedStatOf(child).EphemeralOwner) == OwnerKind.Session;
            if (isEphemeral == (filter == ListFilter.Ephemeral))
                yield return child;
        }
    }
}
