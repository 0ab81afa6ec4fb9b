using System.Text;
using Quoll.Admin.Api;
using Quoll.Core;
using Quoll.Core.Tree;
using Quoll.Protocol.Records;

namespace Quoll.Tests.Admin;

public class SlicedWalkTests
{
    [Fact]
    public void Each_znode_that_stays_is_visited_once_while_others_come_and_go()
    {
        for (var seed = 0; seed < 50; seed++)
        {
            var (tree, random, zxid) = (new DataTree(new PeerOptions()), new Random(seed), 0);
            List<int> nodes = [DataTree.Root];
            while (zxid < 300)
                Create();
            var (walk, visited) = (new SlicedWalk(tree, DataTree.Root, zxid), new List<long>());

            while (walk.Continue(3, _ => true, (node, _, _) => visited.Add(tree[node].Czxid)))
            {
                var leaf = tree.LeafBelow(nodes[random.Next(nodes.Count)]);
                nodes.Remove(leaf);
                tree.Remove(leaf, tree.PathOf(leaf).ToArray());
                Create();
            }

            Assert.Distinct(visited);
            Assert.InRange(visited.Max(), 1, 300);
            Assert.Empty(nodes.Select(node => tree[node].Czxid).Where(created => created <= 300).Except(visited));

            void Create()
            {
                var parent = nodes[random.Next(Math.Min(nodes.Count, 1 + (seed * 3)))];
                byte[] path = [.. tree.PathOf(parent), .. Encoding.UTF8.GetBytes($"/{++zxid}")];
                var stat = default(StatPersisted) with { Czxid = zxid };
                nodes.Add(tree.Add(parent, path, default, false, tree[DataTree.Root].Acl, stat));
            }
        }
    }
}
