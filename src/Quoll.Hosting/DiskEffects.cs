using Quoll.Core;

namespace Quoll.Hosting;

/// <summary>
/// Determines which lane carries out an effect. Effects that replace memory concern both: first the snapshot lane, then the log lane.
/// </summary>
internal static class DiskEffects
{
    extension(DiskEffectKind kind)
    {
        public bool IsForSnapshots => kind.ReplacesMemory || kind is DiskEffectKind.BeginSnapshot or DiskEffectKind.SnapshotBytes
            or DiskEffectKind.SealSnapshot or DiskEffectKind.EndSnapshot or DiskEffectKind.Purge
            or DiskEffectKind.SaveRecord;

        public bool IsForLog => kind.ReplacesMemory || !kind.IsForSnapshots;

        public bool ReplacesMemory => kind is DiskEffectKind.Truncate or DiskEffectKind.Reload;
    }
}
