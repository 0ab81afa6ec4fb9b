using System.Text;
using Quoll.Protocol;

namespace Quoll.Core.Quorum;

internal enum ConfigState
{
    /// <summary>Quorums need only the current list.</summary>
    Single,

    /// <summary>A <c>reconfig</c> is logged or announced, and not known to be committed. Quorums need both lists.</summary>
    Joint,
}

/// <summary>
/// The current ensemble configuration, and that of an unfinished <c>reconfig</c>. Each change is saved before the
/// server acknowledges anything that depends on it, so that it has the same lists after a restart.
/// </summary>
/// <param name="current">The list at the start.</param>
/// <param name="disk">Saves the lists.</param>
internal sealed class SavedConfigs(EnsembleConfig current, DiskLane disk)
{
    /// <summary>The next list before a leader announced another. It counts again if that leader's tree does not arrive.</summary>
    private EnsembleConfig? _displaced;

    public EnsembleConfig Current { get; private set; } = current;

    /// <summary>Null unless the state is <see cref="ConfigState.Joint"/>.</summary>
    public EnsembleConfig? Next { get; private set; }

    public ConfigState State => Next is null ? ConfigState.Single : ConfigState.Joint;

    /// <summary>Takes the lists that were on disk at the start.</summary>
    public void OnRead(EnsembleConfig current, EnsembleConfig? next, EnsembleConfig? displaced)
    {
        Invariant.Holds(next is null || next.Version > current.Version);
        (Current, Next, _displaced) = (current, next, displaced);
    }

    public void SaveCurrent() => disk.Add(DiskEffectKind.SaveMembers, default, Encoding.UTF8.GetBytes(Current.ToString()));

    /// <summary>A newer list is logged.</summary>
    public void OnProposed(EnsembleConfig next)
    {
        Invariant.Holds(next.Version > (Next ?? Current).Version);
        SetNext(next, displaced: null);
    }

    /// <summary>A leader's epoch begins with this list. A logged one that the leader lacks was never committed.</summary>
    public void OnAnnounced(EnsembleConfig list) => SetNext(list.Version > Current.Version ? list : null, displaced: Next);

    /// <summary>The list is committed.</summary>
    public void OnCommitted(EnsembleConfig list)
    {
        Invariant.Holds(list.Version > Current.Version);
        Current = list;
        SaveCurrent();
        if (Next?.Version <= list.Version)
            SetNext(null, displaced: null);
    }

    /// <summary>The history now ends here: a list after that never existed, and one that the history has counts.</summary>
    public void OnTruncated(Zxid last)
    {
        if (State == ConfigState.Single || Next!.Version > last.Value)
            SetNext(IsDisplacedLogged(last) ? _displaced : null, displaced: null);
    }

    private bool IsDisplacedLogged(Zxid last)
    {
        if (_displaced is not { } list || list.Version <= Current.Version || list.Version > last.Value)
            return false;

        // If the leader had no newer list, its history lacks the displaced one: it ends before it, or in a later epoch.
        return State == ConfigState.Joint || new Zxid(list.Version).Epoch == last.Epoch;
    }

    private void SetNext(EnsembleConfig? next, EnsembleConfig? displaced)
    {
        if (next?.Version == Next?.Version)
            return;
        (Next, _displaced) = (next, displaced);
        var text = (next ?? Current)
            + ConfigMarkers.Marked(ConfigMarkers.Displaced, displaced?.ToString().Split('\n') ?? []);
        disk.Add(DiskEffectKind.SaveNextMembers, default, (next ?? displaced) is null ? [] : Encoding.UTF8.GetBytes(text));
    }
}
