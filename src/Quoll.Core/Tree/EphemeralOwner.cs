namespace Quoll.Core.Tree;

/// <summary>The kind of a znode, which its owner field determines.</summary>
internal enum OwnerKind
{
    Persistent,
    Session,
    Container,
    Ttl,
}

/// <summary>The meaning of a znode's <c>ephemeralOwner</c> (<c>EphemeralType</c>).</summary>
/// <param name="ExtendedTypes">TTL nodes are enabled (<c>extendedTypesEnabled</c>); otherwise their owner is read as a session.</param>
/// <param name="Emulate353">TTL nodes in the format of 3.5.3 are recognized (<c>emulate353TTLNodes</c>).</param>
internal readonly record struct EphemeralOwner(bool ExtendedTypes, bool Emulate353)
{
    public const long Container = long.MinValue;
    public const long MaxTtl = 0xFF_FFFF_FFFF;
    private const ulong TtlMask = 0xFF00_0000_0000_0000;

    /// <summary>The owner field of a TTL node; milliseconds.</summary>
    public static long OfTtl(long ttl) => (long)(TtlMask | (ulong)ttl);

    /// <summary>True if this has the format of a TTL node's owner, even if TTL nodes are disabled.</summary>
    /// <remarks>A session of server 255 has the same first byte, but a part of a time in the next two.</remarks>
    public static bool LooksLikeTtl(long owner) => (ulong)(owner & ~MaxTtl) == TtlMask;

    public OwnerKind KindOf(long owner)
    {
        if (owner == 0)
            return OwnerKind.Persistent;
        if (owner == Container)
            return OwnerKind.Container;
        if (ExtendedTypes && LooksLikeTtl(owner))
            return OwnerKind.Ttl;
        return Emulate353 && owner < 0 ? OwnerKind.Ttl : OwnerKind.Session;
    }

    /// <summary>The time to live of a TTL node, in milliseconds.</summary>
    public long TtlOf(long owner) =>
        ExtendedTypes && LooksLikeTtl(owner) ? owner & MaxTtl : owner & 0x0FFF_FFFF_FFFF_FFFF;
}
