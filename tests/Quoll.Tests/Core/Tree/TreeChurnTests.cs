using System.Text;
using Quoll.Core;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Tests.Core.Tree;

/// <summary>Compares a tree under churn with a model, and its memory with that of a new tree.</summary>
public sealed class TreeChurnTests
{
    private const int Slack = 3 << 20;
    private readonly DataTree _tree = new(new PeerOptions());
    private readonly Dictionary<int, Entry> _model = [];
    private int _created;

    [Theory]
    [InlineData(1, 60_000, 20, 16, 70)]        // few rows survive in each page
    [InlineData(2, 3_000, 2_000, -16, 0)]      // values shrink
    [InlineData(3, 5_000, 0, 200, 1)]          // values grow
    [InlineData(4, 150, 80_000, -6_000, 10)]   // large values move into pages
    public void Memory_follows_the_contents_while_snapshots_run(
        ulong seed, int count, int length, int drift, int percentDeleted)
    {
        var prng = new Prng(seed);
        for (var i = 0; i < count; i++)
            Create(length);

        for (var round = 0; round < 6; round++)
        {
            var unwritten = new Dictionary<int, Entry>(_model);
            _tree.Snapshot.Begin();
            foreach (var id in _model.Keys.OrderBy(_ => prng.Below(int.MaxValue)).ToList())
            {
                if (prng.Below(100) < percentDeleted)
                    Delete(id);
                else if (prng.Below(100) < 95)
                    Resize(id, drift);
                if (prng.Below(100) == 0)
                    TakeSlice(unwritten);
                if (prng.Below(15) == 0)
                    Create(length);
            }

            var isDone = false;
            while (!isDone)
                isDone = TakeSlice(unwritten);
            _tree.Snapshot.End();
            Assert.Empty(unwritten);
            Check();
        }
    }

    private static byte[] PathOf(int id) => Encoding.ASCII.GetBytes($"/{new string('n', id % 23)}{id}");

    private static int Add(DataTree tree, int id, Entry entry)
    {
        var acl = id % 3 == 0 ? tree.Acls.Intern([new AclRow(Permissions.All, "sasl", $"{id}")]) : AclTable.OpenToAll;
        var stat = new StatPersisted(id, 0, 0, 0, entry.Version, 0, 0, id % 2, id);
        return tree.Add(DataTree.Root, PathOf(id), entry.Data(), dataIsNull: false, acl, stat);
    }

    private void Create(int length)
    {
        var entry = new Entry(length, ++_created);
        _model[_created] = entry with { Node = Add(_tree, _created, entry) };
    }

    private void Delete(int id)
    {
        _tree.Remove(_model[id].Node, PathOf(id));
        _model.Remove(id);
    }

    private void Resize(int id, int by)
    {
        var entry = _model[id] with { Length = _model[id].Length + by, Version = _model[id].Version + 1 };
        _tree.SetData(entry.Node, PathOf(id), entry.Data(), dataIsNull: false, entry.Version, 0, 0);
        _model[id] = entry;
    }

    private bool TakeSlice(Dictionary<int, Entry> unwritten)
    {
        var isDone = _tree.Snapshot.Walk(16 * 1024);
        foreach (var slice in _tree.Snapshot.TakeSlices())
        {
            var reader = new JuteReader(slice.Span);
            while (!reader.Rest.IsEmpty)
            {
                var path = reader.ReadBytes();
                var data = reader.ReadBytes();
                _ = reader.ReadLong();
                var id = (int)StatPersisted.Read(ref reader).Czxid;
                if (path.Length == 0)
                    continue;
                Assert.True(unwritten.Remove(id, out var entry));
                Assert.True(path.Span.SequenceEqual(PathOf(id)) && data.Span.SequenceEqual(entry.Data()));
            }
        }

        return isDone;
    }

    private void Check()
    {
        var fresh = new DataTree(new PeerOptions());
        foreach (var (id, entry) in _model)
        {
            var twin = Add(fresh, id, entry);
            Assert.Equal(entry.Node, _tree.Find(PathOf(id)));
            Assert.True(_tree.DataOf(entry.Node).SequenceEqual(entry.Data()));
            Assert.Equal(fresh.StatOf(twin), _tree.StatOf(entry.Node));
            Assert.Equal(fresh.Acls[fresh[twin].Acl].Entries[0], _tree.Acls[_tree[entry.Node].Acl].Entries[0]);
        }

        Assert.Equal((fresh.Count, fresh.Size, fresh.Digest), (_tree.Count, _tree.Size, _tree.Digest));
        Assert.Equal(fresh.Acls.All().Count(), _tree.Acls.All().Count());
        Assert.InRange(_tree.Reserved, 0, (fresh.Reserved * 4 / 3) + Slack);
        Assert.InRange(_tree.Memory, 0, (_tree.Size * 4 / 3) + Slack);
    }

    private readonly record struct Entry(int Length, int Version, int Node = 0)
    {
        public byte[] Data() => [.. Enumerable.Repeat((byte)Version, Length)];
    }
}
