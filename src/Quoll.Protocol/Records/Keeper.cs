using Quoll.Protocol.Jute;

namespace Quoll.Protocol.Records;

/// <summary>The flags of ClickHouse Keeper that Quoll knows: the first two bytes of their znode, big-endian.</summary>
[Flags]
internal enum KeeperFeatures
{
    None = 0,
    FilteredList = 0x8000,
    MultiRead = 0x8000 >> 1,
    CheckNotExists = 0x8000 >> 2,
    CreateIfNotExists = 0x8000 >> 3,
    RemoveRecursive = 0x8000 >> 4,
    PersistentWatches = 0x8000 >> 7,
    CreateWithStats = 0x8000 >> 8,
    CreateTtl = 0x8000 >> 12,
    CreateContainer = 0x8000 >> 13,
}

/// <summary>The byte that follows a <see cref="ReadRequest"/> in <see cref="OpCode.FilteredList"/>.</summary>
internal enum ListFilter
{
    All = 0,
    Persistent = 1,
    Ephemeral = 2,
}

/// <summary>The limit is unsigned, and counts the znode itself.</summary>
[JuteRecord] internal readonly partial struct RemoveRecursiveRequest(JuteBytes path, int limit);

/// <summary>A row of <see cref="PacketType.Features"/>.</summary>
[JuteRecord] internal readonly partial record struct FeaturesRow(long Server, int Features);
