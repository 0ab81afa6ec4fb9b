using System.Text;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Server.Loop;

namespace Quoll.Server.Status;

/// <summary>
/// Decides which paths a caller may be told: those that a client could find by listing children from <c>/</c>. A name
/// can be a secret, even if its znode is open. Use it only on the peer's turn.
/// </summary>
internal sealed class NameGuard(Introspection about, ProvedIdentity[] identities)
{
    private readonly Dictionary<AclList, bool> _allows = new(ReferenceEqualityComparer.Instance);

    /// <summary>The ancestors of a path, beginning with <c>/</c>.</summary>
    public static IEnumerable<string> AncestorsOf(string path)
    {
        for (var slash = 0; slash >= 0 && path != "/"; slash = path.IndexOf('/', slash + 1))
            yield return slash == 0 ? "/" : path[..slash];
    }

    /// <summary>True if the caller may list each ancestor that exists.</summary>
    public bool Shows(string path) => Shows(Encoding.UTF8.GetBytes(path));

    /// <inheritdoc cref="Shows(string)"/>
    public bool Shows(ReadOnlySpan<byte> path)
    {
        if (path is not [(byte)'/', .. var rest])
            return MayList(DataTree.Root);
        if (rest.IsEmpty)
            return true;
        for (var node = DataTree.Root; MayList(node);)
        {
            var slash = rest.IndexOf((byte)'/');
            node = slash < 0 ? 0 : about.Tree.Child(node, rest[..slash]);
            if (node == 0)
                return true;
            rest = rest[(slash + 1)..];
        }

        return false;
    }

    /// <summary>Cuts a path after its first ancestor that is gone, or that the caller may not list.</summary>
    public string Cut(string path)
    {
        var closed = AncestorsOf(path).FirstOrDefault(
            ancestor => about.Tree.Find(Encoding.UTF8.GetBytes(ancestor)) is var node && (node == 0 || !MayList(node)));
        return closed is null ? path : closed.TrimEnd('/') + RequestSamples.Below;
    }

    public bool MayList(int node) => MayList(about.Tree.Acls[about.Tree[node].Acl]);

    public bool MayList(AclList acl)
    {
        if (!_allows.TryGetValue(acl, out var allows))
            _allows[acl] = allows = about.MayUse(acl, Permissions.Read, identities);
        return allows;
    }
}
