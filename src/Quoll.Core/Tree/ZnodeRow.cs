using System.Runtime.InteropServices;

namespace Quoll.Core.Tree;

/// <summary>
/// A znode's fixed part, 84 bytes. Fields that most znodes do not need (for children, an owner or changed ACLs) are in a
/// <see cref="Branch"/>. Numbers refer to entries of the tree's tables; 0 is "none".
/// </summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal struct ZnodeRow
{
    public long Czxid;
    public long Mzxid;
    public long Ctime;
    public long Mtime;
    public int Version;
    public int Acl;
    public int Parent;
    public int NextSibling;
    public int PreviousSibling;
    public int HashNext;
    public uint Hash;           // of the parent and the name; stored, so that the index can move entries without reading names
    public int Branch;
    public int DataLength;      // -1: null, which clients can distinguish from empty
    public uint ContentCrc;     // CRC-32 over path and data: the first part of the znode's digest
    public SlabRef Blob;        // the name, then the data
    public byte Namespace;      // the slot of its top-level znode in the NamespaceTable
    public bool HasWidePath;    // its path is not ASCII
    private int _nameLength;    // bit 31: the snapshot mark

    private const int MarkBit = int.MinValue;

    public int NameLength
    {
        readonly get => _nameLength & ~MarkBit;
        set => _nameLength = value | (_nameLength & MarkBit);
    }

    /// <summary>Equals the cursor's current mark once a running snapshot contains this znode, or does not need it.</summary>
    public bool SnapshotMark
    {
        readonly get => (_nameLength & MarkBit) != 0;
        set => _nameLength = value ? _nameLength | MarkBit : _nameLength & ~MarkBit;
    }
}

/// <summary>The further fields of a znode that has or had children, an owner or a changed ACL.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal struct Branch
{
    public long Pzxid;
    public long EphemeralOwner;
    public long ListBytes;      // the names of the children, each with its length
    public long DataBelow;      // the bytes of data of all descendants
    public int CountBelow;      // all descendants
    public int Cversion;        // children ever created
    public int Aversion;
    public int FirstChild;
    public int ChildCount;
    public int NextOwned;       // the znodes of one owner
    public int PreviousOwned;
}
