using System.Text;
using Quoll.Core;
using Quoll.Core.Tree;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Tree;

public sealed class LastParentTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Finds_what_the_tree_finds_while_znodes_come_and_go_and_their_numbers_are_reused(ulong seed)
    {
        var (tree, prng) = (new DataTree(new PeerOptions()), new Prng(seed));
        string[] names = ["a", "b", "ab", "", new('x', 200)];
        var (added, removed) = (0, 0);
        for (var step = 0; step < 20_000; step++)
        {
            var parts = Enumerable.Range(0, (int)prng.Below(4) + 1).Select(_ => names[prng.Below(names.Length)]);
            var path = Encoding.UTF8.GetBytes((prng.Below(20) == 0 ? "" : "/") + string.Join('/', parts));
            var node = tree.Find(path);

            Assert.Equal(node, prng.Below(2) == 0 ? tree.LastParent.Find(path) : tree.LastParent.FindParent(path));

            if (!DataTree.IsPlace(path) || path.AsSpan().IndexOf("//"u8) >= 0)
                continue;
            if (node == 0 && tree.Find(ZnodePath.Parent(path)) is > 0 and var parent && prng.Below(3) == 0)
            {
                tree.Add(parent, path, [], dataIsNull: false, AclTable.OpenToAll, default);
                added++;
            }
            else if (node != 0 && tree.ChildCountOf(node) == 0)
            {
                tree.Remove(node, path);
                removed++;
            }
        }

        Assert.InRange(removed, 500, added);
    }
}
