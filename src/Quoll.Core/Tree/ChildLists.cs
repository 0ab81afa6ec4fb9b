using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Quoll.Core.Tree;

/// <summary>
/// Encodes the names of a znode's children, and keeps long lists until the children change. Threads that read beside
/// each other use only lists that are short or kept.
/// </summary>
/// <param name="tree">The tree, whose size includes the memory for all its lists.</param>
/// <param name="checks">See <see cref="PeerOptions.ChecksKeptLists"/>.</param>
internal sealed class ChildLists(DataTree tree, bool checks)
{
    /// <summary>The longest reply that Java's client reads by default (<c>jute.maxbuffer</c>).</summary>
    public const int MaxJavaReply = 0xfffff;

    /// <summary>The reply to <c>getChildren2</c> also has a header, the number of the names, and a stat.</summary>
    private const int MaxJavaNames = MaxJavaReply - 16 - sizeof(int) - ClientLane.StatLength;

    /// <summary>Beyond this, the server forgets all lists, and keeps those again that clients still ask for.</summary>
    private const long MaxKeptBytes = 64 * 1024 * 1024;

    private readonly Dictionary<int, SharedBytes> _kept = [];
    private readonly HashSet<int> _oversized = [];
    private readonly int _longList = checks ? 2 * sizeof(int) : 2048;
    private long _keptBytes;

    /// <summary>The znodes whose lists do not fit into <see cref="MaxJavaReply"/>.</summary>
    public IReadOnlyCollection<int> Oversized => _oversized;

    /// <summary>The length of the encoded list.</summary>
    public long SizeOf(int node) => sizeof(int) + (tree[node].Branch == 0 ? 0 : tree.BranchOf(node).ListBytes);

    public bool IsLong(int node) => SizeOf(node) >= _longList;

    /// <summary>Null if the list is not kept.</summary>
    public SharedBytes? Find(int node)
    {
        if (_kept.TryGetValue(node, out var list) && checks)
            Invariant.Holds(list.Memory.Span.SequenceEqual(TryEncode(node)));
        return list;
    }

    /// <summary>Encodes a long list that is not kept; null if there is no memory for it.</summary>
    public SharedBytes? TryKeep(int node)
    {
        if (_keptBytes + SizeOf(node) > MaxKeptBytes)
        {
            _kept.Clear();
            _keptBytes = 0;
        }

        if (TryEncode(node) is not { } bytes)
            return null;
        var list = new SharedBytes(bytes);
        _kept.Add(node, list);
        _keptBytes += list.Length;
        return list;
    }

    /// <summary>Fills <see cref="SizeOf"/> bytes with the list.</summary>
    public void Write(int node, Span<byte> into)
    {
        BinaryPrimitives.WriteInt32BigEndian(into, tree.ChildCountOf(node));
        into = into[sizeof(int)..];
        for (var child = tree.FirstChildOf(node); child != 0; child = tree[child].NextSibling)
        {
            var name = tree.NameOf(child);
            BinaryPrimitives.WriteInt32BigEndian(into, name.Length);
            name.CopyTo(into[sizeof(int)..]);
            into = into[(sizeof(int) + name.Length)..];
        }

        Invariant.Holds(into.IsEmpty);
    }

    public void OnChildAdded(int parent, ref Branch branch, int nameLength)
    {
        Change(parent, ref branch, sizeof(int) + nameLength);
        if (IsOversizedBy(branch, nameLength))
            _oversized.Add(parent);
    }

    public void OnChildRemoved(int parent, ref Branch branch, int nameLength)
    {
        if (IsOversizedBy(branch, nameLength))
            _oversized.Remove(parent);
        Change(parent, ref branch, -sizeof(int) - nameLength);
    }

    // True if the list is too long, and would fit without a name of this length. Other changes need no lookup.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsOversizedBy(in Branch branch, int nameLength) =>
        branch.ListBytes > MaxJavaNames && branch.ListBytes - sizeof(int) - nameLength <= MaxJavaNames;

    private void Change(int parent, ref Branch branch, int bytes)
    {
        if (sizeof(int) + branch.ListBytes >= _longList && _kept.Remove(parent, out var stale))
            _keptBytes -= stale.Length;
        branch.ListBytes += bytes;
    }

    private byte[]? TryEncode(int node)
    {
        var bytes = SharedBytes.TryAllocate(SizeOf(node));
        if (bytes is not null)
            Write(node, bytes);
        return bytes;
    }
}
