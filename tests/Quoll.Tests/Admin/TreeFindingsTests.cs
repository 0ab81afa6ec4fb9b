using Quoll.Admin.Api;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Tests.Core;
using Quoll.Tools.Findings;

namespace Quoll.Tests.Admin;

public sealed class TreeFindingsTests
{
    private static readonly string Half = new('n', ChildLists.MaxJavaReply / 2);
    private static readonly ProvedIdentity[] Stranger = [new("ip", "10.0.0.9")];
    private static readonly ProvedIdentity[] Superuser = [new(AccessControl.Super, "")];

    private readonly PeerDriver _server = new();

    [Fact]
    public void A_list_is_reported_exactly_while_its_reply_is_too_long_for_Java()
    {
        var client = _server.Connect();
        client.Do(Ask.Create("/p"));
        client.Do(Ask.Create($"/p/{Half}"));
        var fitting = new string('f', ChildLists.MaxJavaReply - ReplyLength() - sizeof(int));
        client.Do(Ask.Create($"/p/{fitting}"));
        Assert.Equal(ChildLists.MaxJavaReply, ReplyLength());
        Assert.Empty(Found(Stranger));

        client.Do(Ask.Delete($"/p/{fitting}"));
        client.Do(Ask.Create($"/p/{fitting}f"));
        Assert.StartsWith("/p has 2 children", Assert.Single(Found(Stranger)).What, StringComparison.Ordinal);
        client.Do(Ask.Create("/p/more"));
        client.Do(Ask.Delete("/p/more"));
        Assert.Equal(Weight.Warning, Assert.Single(Found(Stranger)).Weight);

        client.Do(Ask.Delete($"/p/{Half}"));
        Assert.Empty(Found(Stranger));

        int ReplyLength() => 16 + client.Do(Ask.GetChildren2("/p")).Read().Left;
    }

    [Fact]
    public void A_path_is_named_only_as_far_as_the_caller_could_find_it()
    {
        var client = _server.Connect();
        client.Do(Ask.Create("/app"));
        Fill(client, "/app/secret");

        client.Do(Ask.SetAcl("/app", -1, new AclLine(31, "ip", "10.0.0.1")));

        Assert.Equal(
            ["/app/secret", "/app/*", "A znode (path hidden from you)"],
            new[] { Superuser, Stranger, null }.Select(caller => Assert.Single(Found(caller)).What.Split(" has ")[0]));
    }

    [Fact]
    public void The_longest_lists_are_named_and_the_others_counted_also_after_a_restart()
    {
        var client = _server.Connect();
        foreach (var number in Enumerable.Range(1, 6))
            Fill(client, $"/p{number}");
        client.Do(Ask.Create("/p6/more"));

        var restarted = new PeerDriver(new PeerOptions(), _server.Replay());
        var found = TreeFindings.Of(restarted.Peer.Introspection, Stranger);

        Assert.Equal(5, found.Length);
        Assert.StartsWith("/p6 has 3 children", found[0].What, StringComparison.Ordinal);
        Assert.EndsWith("In all, 6 znodes have such a list.", found[0].Advice, StringComparison.Ordinal);
    }

    private static void Fill(TestClient client, string parent)
    {
        client.Do(Ask.Create(parent));
        client.Do(Ask.Create($"{parent}/a{Half}"));
        client.Do(Ask.Create($"{parent}/b{Half}"));
    }

    private Finding[] Found(ProvedIdentity[]? caller) => TreeFindings.Of(_server.Peer.Introspection, caller);
}
