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

    /// <summary>The number of paths that <see cref="Filter"/> has left out.</summary>
    public int Withheld { get; private set; }

    /// <summary>The ancestors of a path, beginning with <c>/</c>.</summary>
    public static IEnumerable<string> AncestorsOf(string path)
    {
        for (var slash = 0; slash >= 0 && path != "/"; slash = path.IndexOf('/', slash + 1))
            yield return slash == 0 ? "/" : path[..slash];
    }

    /// <summary>True if the caller may list each ancestor that exists.</summary>
    public bool Shows(string path) => AncestorsOf(path)
        .Select(ancestor => about.Tree.Find(Encoding.UTF8.GetBytes(ancestor)))
        .All(node => node == 0 || MayList(node));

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

    /// <summary>The paths of each session that the caller may be told.</summary>
    public IEnumerable<(long Session, List<byte[]> Paths)> Filter(IEnumerable<(long Session, List<byte[]> Paths)> all)
    {
        foreach (var (session, paths) in all)
        {
            Withheld += paths.RemoveAll(path => !Shows(Encoding.UTF8.GetString(path)));
            if (paths.Count > 0)
                yield return (session, paths);
        }
    }
}
