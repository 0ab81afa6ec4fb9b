using System.Globalization;
using System.Text;
using Quoll.Cli;
using Quoll.Protocol.Records;
using Quoll.Tools.Locks;

namespace Quoll.Tests.Tools;

/// <summary>
/// A case lists znodes in the order of their creation. # stands for nine zeros. Each znode has a session of its own,
/// unless it ends with @ and a session: @0 is persistent, and @? is unreadable.
/// </summary>
public sealed class RecipeRulesTests
{
    [Theory]
    [InlineData("_c_z-lock-#1 _c_a-lock-#2", "lock held: holds waits")]
    [InlineData("monitor z__lock__#1 a__lock__#2", "lock held: holds waits")]
    [InlineData("item-#0 lock-#1 guid-lock-#2", "lock held: holds waits")]
    [InlineData("x-9-#1 x--1-#2", "lock held: holds waits")]
    [InlineData("_c_z-latch-#1 _c_a-latch-#2", "election held: holds waits")]
    [InlineData("n_#1 guid-n_#2", "election held: holds waits")]
    [InlineData("read-#1 read-#2 write-#3 read-#4", "read-write lock held: holds holds waits waits")]
    [InlineData("a__lock__#1 b__rlock__#2", "read-write lock held: holds waits")]
    [InlineData("a__WRIT__#1 b__READ__#2@1 c__READ__#3", "read-write lock held: holds unknown waits")]
    [InlineData("b__WRIT__#2 a__READ__#1", "read-write lock held: holds waits")]
    [InlineData("b__READ__#2 a__WRIT__#1", "read-write lock unknown: unknown unknown")]
    [InlineData("a__lock__#1@0 b__lock__#2", "lock stuck: blocks waits")]
    [InlineData("a__lock__#1@0", "lock stuck: blocks")]
    [InlineData("a__lock__#1 b__lock__#2@0", "lock held: holds waits")]
    [InlineData("read-#1@0 read-#2", "read-write lock held: blocks holds")]
    [InlineData("read-#1@0 read-#2 write-#3", "read-write lock stuck: blocks holds waits")]
    [InlineData("a__lock__#1@? b__lock__#2", "lock unknown: unknown waits")]
    [InlineData("_c_a-lock-#1 b__lock__#2 c__lock__#3", "lock held: holds unknown waits")]
    [InlineData(".keep@0 _c_a-lock-#1", "lock unknown: unknown")]
    [InlineData("notes@0 _c_a-lock-#1", "lock held: holds")]
    [InlineData("a__lock__#5 b__lock__#1@0", "lock unknown: unknown unknown")]
    [InlineData("a__lock__#1@0 b__lock__#1", "lock unknown: unknown unknown")]
    [InlineData("_c_a-lock-2147483646 _c_b-lock--2147483648", "lock unknown: unknown unknown")]
    [InlineData("block-#1 thread-#2 session_#3 my-lock-file", "group held: holds holds holds holds")]
    [InlineData(
        "leases/a-lease-#0 locks/b-lock-#1 leases/b-lease-#1@2 locks/c-lock-#2", "semaphore held: holds waits waits")]
    [InlineData("leases/a-lease-#0 locks/a-lock-#1@1", "semaphore held: holds waits")]
    [InlineData("leases/a-lease-#0@0 locks/b-lock-#1 leases/b-lease-#1@2", "semaphore stuck: blocks waits")]
    [InlineData("leases/a-lease-#0 locks/b-lock-#1@0 locks/c-lock-#2", "semaphore stuck: holds blocks waits")]
    [InlineData("locks/b-lock-#1@? leases/b-lease-#1", "semaphore unknown: unknown unknown")]
    [InlineData("locks/a-lock-#1", "lock held: holds")]
    [InlineData("s/a s/b s-__lock__/c__lock__#2", "semaphore held: holds holds waits")]
    [InlineData("s/a@0 s-__lock__/c__lock__#2", "semaphore stuck: blocks waits")]
    public void Roles_follow_from_all_children(string znodes, string expected)
    {
        var recipe = Assert.Single(RecipeRules.Find(Parents(znodes)));

        var roles = string.Join(' ', recipe.Places.Select(place => place.RoleName));
        Assert.Equal(expected, $"{recipe.Kind.Name} {recipe.State}: {roles}");
        Assert.True(recipe.State == "held" || recipe.Note is not null);
    }

    [Fact]
    public void Persistent_data_with_common_names_is_no_lock() => Assert.Empty(RecipeRules.Find(Parents("write-#1@0")));

    [Fact]
    public void A_job_whose_instance_steps_aside_is_no_group()
    {
        Assert.Empty(RecipeRules.Find(Parents("4711-aside")));
        Assert.Single(RecipeRules.Find(Parents("set-aside")));
    }

    [Fact]
    public void A_receipt_is_never_a_member()
    {
        var receipt = $"receipt-{Guid.Empty:N}";

        Assert.Empty(RecipeRules.Find(Parents(receipt)));
        var group = Assert.Single(RecipeRules.Find(Parents($"{receipt} receipt-printer")));
        Assert.Equal("receipt-printer", Assert.Single(group.Places).Znode.Name);
    }

    [Theory]
    [InlineData("/outbox/taken", "/outbox/entries /outbox/taken")]
    [InlineData("/outbox/dead/taken", "/outbox/dead/entries /outbox/dead/taken")]
    [InlineData("/accounts/reports", "/accounts/assignment")]
    [InlineData("/members", "/assignment")]
    [InlineData("/outbox/lock", "")]
    [InlineData("/", "")]
    public void The_parts_of_work_queues_and_partition_groups_are_known_by_their_siblings(string path, string signs) =>
        Assert.Equal(signs, string.Join(' ', RecipeRules.SignsOfWorkers(path)));

    [Fact]
    public void A_list_with_a_gap_has_no_holder()
    {
        var recipe = QueueRules.Judge(Parents("lock-#7")["/x"] with { Gap = "Cut." })!;
        Assert.Equal((0, "Cut."), (recipe.Holders, recipe.Note));
    }

    [Fact]
    public void The_inner_lock_of_unreadable_leases_has_no_holder()
    {
        var parents = Parents("locks/a-lock-#1");
        parents["/x/leases"] = RecipeParent.Refused("/x/leases");
        Assert.Equal("unknown", Assert.Single(RecipeRules.Find(parents)).State);
    }

    [Fact]
    public void Solr_orders_equal_numbers_by_name()
    {
        var parent = Parents("72057594037927999-core_node2-n_#4 72057594037927936-solr-1:8983_solr-n_#4")["/x"];
        var holder = QueueRules.Judge(parent)!.Places.Single(place => place.Role == RecipeRole.Holds);
        Assert.Equal("solr-1:8983_solr", holder.Znode.Says);
    }

    [Theory]
    [InlineData("/", """{"version":1,"brokerid":3}""", "/controller election")]
    [InlineData("/kafka", """{"brokerid": 3}""", "/kafka/controller election")]
    [InlineData("/shop", """{"name":"shop","serviceType":"DYNAMIC"}""", "/shop service")]
    [InlineData("/app", "other", "/app group")]
    [InlineData("/", "other", "")]
    public void Controllers_and_services_are_known_by_their_data(string path, string data, string expected)
    {
        var znode = RecipeZnode.Of(path, "controller", new Stat { EphemeralOwner = 1 }, Encoding.UTF8.GetBytes(data));
        var found = RecipeRules.Find(new Dictionary<string, RecipeParent> { [path] = new(path, [znode]) });
        Assert.Equal(expected, string.Concat(found.Select(recipe => $"{recipe.Path} {recipe.Kind.Name}")));
    }

    [Fact]
    public void The_text_fits_80_columns_and_says_that_it_is_cut()
    {
        var names = Enumerable.Range(0, 12).Select(number => $"_c_{Guid.Empty}-latch-{number:D10}@{-number}");
        var recipe = QueueRules.Judge(Parents(string.Join(' ', names))["/x"])!;

        var lines = LockText.Write(recipe, DateTimeOffset.UnixEpoch.AddMinutes(119), isWhole: false).Split('\n');

        Assert.Equal(("/x: election, stuck, 11 on standby", "  and 2 more; --all lists them"), (lines[0], lines[^1]));
        Assert.DoesNotContain(lines, line => line.Length > 80);
    }

    private static Dictionary<string, RecipeParent> Parents(string znodes) =>
        znodes.Replace("#", "000000000", StringComparison.Ordinal).Split(' ').Select(Znode).Reverse()
            .GroupBy(znode => znode.Parent)
            .ToDictionary(each => each.Key, each => new RecipeParent(each.Key, [.. each]));

    private static RecipeZnode Znode(string text, int at)
    {
        var parts = $"/x/{text}@{at + 1}".Split('@');
        var slash = parts[0].LastIndexOf('/');
        var (parent, name) = (parts[0][..slash], parts[0][(slash + 1)..]);
        return long.TryParse(parts[1], CultureInfo.InvariantCulture, out var session)
            ? RecipeZnode.Of(parent, name, new Stat { Czxid = at + 1, EphemeralOwner = session }, [])
            : new RecipeZnode(parent, name);
    }
}
