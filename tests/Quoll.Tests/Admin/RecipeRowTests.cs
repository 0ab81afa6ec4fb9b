using System.Text;
using Quoll.Admin.Api;
using Quoll.Core;
using Quoll.Core.Tree;
using Quoll.Protocol.Records;

namespace Quoll.Tests.Admin;

public sealed class RecipeRowTests
{
    private const long Session = 7;
    private readonly DataTree _tree = new(new PeerOptions());
    private long _zxid;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_scan_continues_after_its_znode_is_deleted_and_the_row_is_reused(bool bySession)
    {
        var parent = Add(DataTree.Root, 0).Node;
        var all = Enumerable.Range(0, 30).Select(_ => Add(parent, Session)).ToList();
        var seen = new List<RecipeRow>();

        foreach (var row in bySession ? RecipeRow.EphemeralsOf(_tree, Session) : RecipeRow.ChildrenOf(_tree, parent))
        {
            seen.Add(row);
            if (seen.Count % 3 == 0)
                continue;
            _tree.Remove(row.Node, _tree.PathOf(row.Node).ToArray());
            Assert.Equal(row.Node, Add(DataTree.Root, Session + 1).Node);
        }

        Assert.Equal(all, seen.OrderBy(row => row.Czxid));
    }

    private RecipeRow Add(int parent, long owner)
    {
        byte[] path = [.. _tree.PathOf(parent), .. Encoding.UTF8.GetBytes($"/n{++_zxid}")];
        var stat = new StatPersisted { Czxid = _zxid, EphemeralOwner = owner };
        return new RecipeRow(_tree.Add(parent, path, [], false, _tree[DataTree.Root].Acl, stat), _zxid);
    }
}
