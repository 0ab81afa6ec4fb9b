using Quoll.Core;
using Quoll.Core.Tree;

namespace Quoll.Tests.Core.Tree;

public sealed class SlabStoreTests
{
    /// <summary>Each of the 136 smallest size classes may keep a page of 4 KB.</summary>
    private const int KeptPages = 136 * 4096;

    [Fact]
    public void Bytes_do_not_change_while_others_are_added_and_freed()
    {
        var prng = new Prng(11);
        var store = new SlabStore();
        var live = new List<int>();
        var owners = new Dictionary<int, (SlabRef Reference, int Length, byte Fill)>();

        for (var step = 0; step < 60_000; step++)
        {
            var growing = step % 20_000 < 12_000;
            if (live.Count == 0 || prng.Below(10) < (growing ? 7 : 2))
            {
                var length = LengthFor(prng);
                var fill = (byte)prng.Below(256);
                var reference = store.Allocate(length, step + 1);
                store.Span(reference, length).Fill(fill);
                owners[step + 1] = (reference, length, fill);
                live.Add(step + 1);
            }
            else
            {
                var at = (int)prng.Below(live.Count);
                Free(live[at]);
                live[at] = live[^1];
                live.RemoveAt(live.Count - 1);
            }
        }

        live.ForEach(Free);
        Assert.InRange(store.Reserved, 0, KeptPages);

        void Free(int owner)
        {
            AssertFilled(store, owners[owner]);
            if (store.Free(owners[owner].Reference) is > 0 and var moved)
                owners[moved] = owners[moved] with { Reference = owners[owner].Reference };
            owners.Remove(owner);
        }
    }

    [Fact]
    public void Data_of_any_length_can_be_stored()
    {
        var store = new SlabStore();
        foreach (var length in Enumerable.Range(1, 5_000).Concat([8191, 8192, 8193, 65_535, 65_536, 65_537, 1_000_000]))
        {
            var first = store.Allocate(length, 1);
            var second = store.Allocate(length, 2);
            store.Span(first, length).Fill(1);
            store.Span(second, length).Fill(2);
            AssertFilled(store, (first, length, 1));
            if (store.Free(first) == 2)
                second = first;
            AssertFilled(store, (second, length, 2));
            store.Free(second);
        }

        Assert.InRange(store.Reserved, 0, KeptPages);
    }

    [Fact]
    public void Empty_data_needs_no_memory()
    {
        var store = new SlabStore();

        var nothing = store.Allocate(0, 1);

        Assert.True(store.Span(nothing, 0).IsEmpty);
        store.Free(nothing);
        Assert.Equal(0, store.Reserved);
    }

    [Fact]
    public void Entries_of_a_paged_table_keep_their_numbers_and_reused_ones_are_cleared()
    {
        var prng = new Prng(13);
        var table = new PagedTable<long>();
        var model = new Dictionary<int, long>();

        for (var step = 0; step < 50_000; step++)
        {
            if (model.Count == 0 || prng.Below(10) < 6)
            {
                var entry = table.Allocate();
                Assert.NotEqual(0, entry);
                Assert.Equal(0, table[entry]);
                table[entry] = model[entry] = step + 1;
            }
            else
            {
                var entry = model.Keys.First();
                Assert.Equal(model[entry], table[entry]);
                table.Free(entry);
                model.Remove(entry);
            }

            Assert.Equal(model.Count, table.Count);
        }

        Assert.All(model, pair => Assert.Equal(pair.Value, table[pair.Key]));
    }

    private static int LengthFor(Prng prng) => (int)prng.Below(20) switch
    {
        0 => 1 + (int)prng.Below(200_000),
        < 4 => 1 + (int)prng.Below(20_000),
        _ => 1 + (int)prng.Below(300),
    };

    private static void AssertFilled(SlabStore store, (SlabRef Reference, int Length, byte Fill) entry) =>
        Assert.False(store.Span(entry.Reference, entry.Length).ContainsAnyExcept(entry.Fill));
}
