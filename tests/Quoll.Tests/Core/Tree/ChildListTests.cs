using Quoll.Protocol;

namespace Quoll.Tests.Core.Tree;

/// <summary>The server keeps long lists of children, and never answers with a stale one.</summary>
public sealed class ChildListTests
{
    private static readonly string Long = new('n', 600);
    private readonly PeerDriver _server = new();

    [Fact]
    public void A_list_follows_each_change_while_it_grows_long_and_shrinks()
    {
        var (client, random, names) = (_server.Connect(), new Random(1), new SortedSet<string>(StringComparer.Ordinal));
        client.Do(Ask.Create("/p"));
        for (var round = 0; round < 300; round++)
        {
            var changes = Enumerable.Range(0, random.Next(3)).Select(_ => Toggle($"{random.Next(8)}{Long}"));
            client.Do(Ask.Multi([.. changes]));

            var reply = client.Do(Ask.GetChildren2("/p")).Read();
            Assert.Equal(names, reply.Strings().Order(StringComparer.Ordinal));
            Assert.Equal(client.StatOf("/p"), reply.Stat());
        }

        Ask Toggle(string name)
        {
            names.SymmetricExceptWith([name]);
            return names.Contains(name) ? Ask.Create($"/p/{name}") : Ask.Delete($"/p/{name}");
        }
    }

    [Fact]
    public void A_kept_list_outlives_other_changes_and_needs_the_permission_each_time()
    {
        var (client, tree) = (_server.Connect(), _server.Peer.Introspection.Tree);
        client.Do(Ask.Multi([Ask.Create("/p"), .. "abcd".Select(first => Ask.Create($"/p/{first}{Long}"))]));
        client.ChildrenOf("/p");

        client.Do(Ask.SetAcl("/p", -1, new AclLine(31, "ip", "10.0.0.1")));

        Assert.NotNull(tree.Lists.Find(tree.Find("/p"u8)));
        Assert.Equal(ErrorCode.NoAuth, client.ErrorOf(Ask.GetChildren("/p")));
    }
}
