using Quoll.Client;
using Quoll.Protocol;
using Quoll.Tools.Subtrees;

namespace Quoll.Interop.Security;

/// <summary>
/// One draw of <see cref="SeededAclTests"/>: a source, a destination, and a way to write the one there.
/// </summary>
internal sealed class AclScene
{
    private const Permissions NoAdmin = Permissions.All & ~Permissions.Admin;
    private static readonly string[] Shape = ["", "/a", "/a/b", "/a/b/c", "/a/d", "/e", "/e/f"];
    private static readonly AclEntry Stranger = Digest("stranger");

    public AclScene(int seed, AclEntry user)
    {
        var random = new Random(seed);
        AclEntry[][] closed =
        [
            [user], [user], [user, Stranger], [user, new(Permissions.All, "x509", "CN=other")],
            [user, new(Permissions.Read, "ip", "192.0.2.0/24")], [user, .. AclEntry.ReadOnly],
            [user with { Permissions = NoAdmin }, Stranger], [user with { Permissions = NoAdmin }],
            [user, new(Permissions.Create, "world", "anyone")], [Stranger, .. AclEntry.ReadOnly],
        ];
        Way = random.GetItems(Enum.GetValues<AclWay>().Append(AclWay.Import).Append(AclWay.Import).ToArray(), 1)[0];
        (ParentAcl, Gap) = (Draw(open: 0.2), random.Next(4) == 0 && Way != AclWay.Undo ? "/gap" : "");
        var open = random.Next(2) == 0 ? 1 : 0.6;
        Source = Tree(Shape, 0.8, path => new("new" + new string('x', random.Next(3) == 0 ? 30_000 : 0), Draw(open)));
        var exists = Gap == "" && Way is AclWay.Import or AclWay.Restore && random.Next(3) > 0;
        Present = Tree(exists ? Source.Keys : [], 0.5, path =>
            new(random.Next(2) == 0 ? Source[path].Data : "old", Draw(open: 0.3)));
        Option = (AclOption)Math.Max(random.Next(-2, 4), 0);
        IsSpelledOut = Way == AclWay.Import && random.Next(6) == 0 && Source[""].Acl.SequenceEqual(AclEntry.Open);
        Interruption = (AclInterruption)Math.Max(random.Next(-1, 3), 0);
        FirstPart = random.Next(1, Source.Count + 1);

        IReadOnlyList<AclEntry> Draw(double open) => random.NextDouble() >= open ? closed[random.Next(closed.Length)]
            : random.Next(8) == 0 ? [new(NoAdmin, "world", "anyone")]
            : AclEntry.Open;

        SortedDictionary<string, Node> Tree(IEnumerable<string> paths, double share, Func<string, Node> draw)
        {
            SortedDictionary<string, Node> tree = new(ZnodeCopy.WalkOrder);
            foreach (var path in paths.Where(path => path == "" || tree.ContainsKey(Above(path))))
            {
                if (path == "" || random.NextDouble() < share)
                    tree[path] = draw(path);
            }

            return tree;
        }
    }

    public AclWay Way { get; }

    public IReadOnlyList<AclEntry> ParentAcl { get; }

    /// <summary>A missing znode between the parent and the destination; empty if there is none.</summary>
    public string Gap { get; }

    /// <summary>The paths are relative to the root, which is the empty one.</summary>
    public SortedDictionary<string, Node> Source { get; }

    /// <summary>The znodes that exist at the destination.</summary>
    public SortedDictionary<string, Node> Present { get; }

    public AclOption Option { get; }

    /// <summary>The file names the open ACL for its root, which no export does.</summary>
    public bool IsSpelledOut { get; }

    public AclInterruption Interruption { get; }

    /// <summary>The number of records that <see cref="AclInterruption.AfterFirstPart"/> lets through.</summary>
    public int FirstPart { get; }

    public static AclEntry Digest(string user) =>
        new(Permissions.All, "digest", TemporaryLogin.IdsOf(Credential.Digest(user, "pw")).First());

    public static string Above(string path) => path[..path.LastIndexOf('/')];

    /// <summary>True if the source has a reason for this znode's ACL, by the rule of the manual.</summary>
    public bool NamesAclOf(string path) => Way != AclWay.Put && Source.TryGetValue(path, out var node)
        && (Way == AclWay.Undo || !node.Acl.All(entry => entry.Scheme == "world")
            || (path == "" ? IsSpelledOut : !Source[Above(path)].Acl.Any(LetsAnybodyChange)));

    public string Export(int records) => string.Concat(Source.Take(records).Select(each =>
        each.Value.Acl.SequenceEqual(AclEntry.Open) && !(IsSpelledOut && each.Key == "")
            ? $$"""{"path":"{{each.Key}}","data":"{{each.Value.Data}}"}{{'\n'}}"""
            : $$"""{"path":"{{each.Key}}","data":"{{each.Value.Data}}","""
                + $$"""{{'"'}}acl":"{{AclText.Join(each.Value.Acl)}}"}{{'\n'}}"""));

    public override string ToString() =>
        $"{Way}, {Option}, {Interruption} ({FirstPart}), gap '{Gap}', spelled out: {IsSpelledOut}\n"
        + $"parent: {AclSets.Describe(ParentAcl)}\n"
        + $"source: {string.Join(' ', Source)}\npresent: {string.Join(' ', Present)}";

    private static bool LetsAnybodyChange(AclEntry entry) =>
        entry is { Scheme: "world", Permissions: not Permissions.Read };

    public sealed record Node(string Data, IReadOnlyList<AclEntry> Acl)
    {
        public override string ToString() => $"{Data[..Math.Min(Data.Length, 3)]}({Data.Length}) {AclText.Join(Acl)}";
    }
}

internal enum AclWay { Put, Import, Copy, Restore, Undo }

internal enum AclOption { Skip, Overwrite, KeepAcls, ReplaceAcls }

internal enum AclInterruption
{
    None,

    /// <summary>An import has written only the first records, and is repeated.</summary>
    AfterFirstPart,

    /// <summary>
    /// The reply to the command's first transaction is lost, and the user follows the message's advice.
    /// </summary>
    LostReply,
}
