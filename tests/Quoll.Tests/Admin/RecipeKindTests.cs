using System.Text;
using Quoll.Admin.Api;

namespace Quoll.Tests.Admin;

public class RecipeKindTests
{
    [Theory]
    [InlineData("/locks/a", "_c_0a-lock-0000000001", "lock", "/locks/a")]
    [InlineData("/locks/a", "0a__lock__0000000001", "lock", "/locks/a")]
    [InlineData("/rw", "_c_0a-__READ__0000000001", "read-write lock", "/rw")]
    [InlineData("/rw", "0a__rlock__0000000001", "read-write lock", "/rw")]
    [InlineData("/leader", "_c_0a-latch-0000000001", "election", "/leader")]
    [InlineData("/pool/leases", "_c_0a-lease-0000000001", "semaphore", "/pool")]
    [InlineData("/members", "worker-7", "group", "/members")]
    [InlineData("/members", "my-lock-file", "group", "/members")]
    public void Recipes_are_known_by_the_names_of_their_znodes(string parent, string name, string kind, string path)
    {
        var found = RecipeKind.Of(parent, name, [])!;
        Assert.Equal((kind, path), (found.Name, found.PathOf(parent)));
    }

    [Fact]
    public void Services_are_known_by_their_data()
    {
        var data = Encoding.UTF8.GetBytes("""{"name":"shop","serviceType":"DYNAMIC"}""");
        Assert.Equal("service", RecipeKind.Of("/services/shop", "0a", data)!.Name);
    }

    [Fact]
    public void An_ephemeral_znode_in_the_root_belongs_to_no_recipe() => Assert.Null(RecipeKind.Of("", "controller", []));

    [Theory]
    [InlineData("READ READ WRIT READ", 2)]
    [InlineData("WRIT READ", 1)]
    [InlineData("READ", 1)]
    public void All_readers_before_the_first_writer_hold_the_lock(string queue, int holders)
    {
        RecipeKind[] kinds = [.. queue.Split(' ').Select(sign => RecipeKind.Of("/rw", $"_c_0a-__{sign}__0000000001", [])!)];
        Assert.Equal(holders, kinds[0].CountHolders(kinds));
    }
}
