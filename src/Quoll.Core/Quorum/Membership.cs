using System.Text;
using Quoll.Protocol;

namespace Quoll.Core.Quorum;

/// <summary>
/// The members of this server's ensemble, and which of them are a quorum. Without <c>reconfig</c>, the configuration
/// file alone decides that. During a <c>reconfig</c>, a quorum must be one of the old list and one of the new.
/// </summary>
internal sealed class Membership
{
    private readonly long _self;
    private readonly Outbox _outbox;
    private readonly SavedConfigs _lists;
    private readonly Dictionary<long, Member> _nominees = [];
    private HashSet<long> _voters = [];

    /// <summary>The leader that this server has joined, if its own list lacks that one.</summary>
    private Member? _outsideLeader;

    /// <summary>True until <c>quoll.members</c> has this server's list.</summary>
    private bool _isUnsaved;

    /// <summary>With <c>reconfigEnabled</c>: a person has edited the file since a leader gave its list a version.</summary>
    private bool _needsVersion;

    /// <param name="self">This server.</param>
    /// <param name="configured">The list in the configuration file.</param>
    /// <param name="outbox">Where lists are saved, and changes are reported.</param>
    public Membership(long self, EnsembleConfig configured, Outbox outbox)
    {
        (_self, _outbox) = (self, outbox);
        _lists = new SavedConfigs(configured, outbox.Disk);
        Others = new ConfigComparison(configured);
        OnChanged();
    }

    /// <summary>The current list. Clients read it in <c>/zookeeper/config</c>, and elections send it.</summary>
    public EnsembleConfig Current => _lists.Current;

    /// <summary>The list of a <c>reconfig</c> that is logged here and not known to be committed; null without one.</summary>
    public EnsembleConfig? Next => _lists.Next;

    /// <summary>Members can change while the servers run (<c>reconfigEnabled</c>).</summary>
    public bool MayChange { get; private set; }

    /// <summary>
    /// A person has overruled the saved list, by deleting it or by editing the file of its version. This holds until
    /// the next epoch begins.
    /// </summary>
    public bool IsOverruled { get; private set; }

    /// <summary>The lists that other servers use.</summary>
    public ConfigComparison Others { get; }

    /// <summary>The participants of both lists.</summary>
    public IReadOnlySet<long> Voters => _voters;

    /// <summary>The new voters of a change that this server lacks. It may vote for them, but does not count their votes.</summary>
    public IReadOnlyCollection<long> Nominees => _nominees.Keys;

    public bool Votes => _voters.Contains(_self);

    public bool IsOnlyVoter => Votes && _voters.Count == 1;

    public bool Observes => Current.Members.TryGetValue(_self, out var self) && self.IsObserver;

    /// <summary>The version of the newest list that is known here.</summary>
    public long NewestVersion => (Next ?? Current).Version;

    /// <summary>Called when the current or the next list has changed.</summary>
    public Action Changed { get; set; } = () => { };

    /// <summary>The current list after a start. One from a file stays as a person has written it, with the saved version.</summary>
    public static EnsembleConfig Newer(EnsembleConfig configured, EnsembleConfig? saved)
    {
        if (saved is null || saved.Version <= configured.Version)
            return configured;
        return saved.IsFromFile ? configured.WithVersion(saved.Version) : saved;
    }

    /// <summary>Takes the lists on disk. With <c>reconfigEnabled</c>, that of a <c>reconfig</c> outranks the file.</summary>
    public void Begin(EnsembleConfig? saved, EnsembleConfig? next, EnsembleConfig? displaced, Zxid last, bool mayChange)
    {
        MayChange = mayChange;
        var current = mayChange ? Newer(Current, saved) : Current;
        _isUnsaved = mayChange ? saved is null : saved?.ToString() != current.ToString();
        _needsVersion = saved?.Version == current.Version && current.DifferenceTo(saved) is not null;
        IsOverruled = saved is null ? mayChange : _needsVersion && !saved.IsFromFile;

        // A server that cannot carry out a change is done with it once its file has the same members.
        var isOpen = next?.Version > current.Version && (mayChange || current.DifferenceTo(next) is not null);
        _lists.OnRead(current, isOpen ? next : null, displaced);
        OnTruncated(last);
    }

    /// <summary>
    /// The list with which a new epoch begins, if it is not the current one: that of an unfinished change, or a new
    /// version of a list from a file.
    /// </summary>
    public EnsembleConfig? AnnouncedIn(long epoch)
    {
        if (!MayChange)
            return null;
        var getsVersion = Current.Version == 0 || _needsVersion;
        return Next ?? (getsVersion ? Current.WithVersion(Zxid.OfEpoch(epoch).Value) : null);
    }

    /// <summary>True if these servers, each named once, are or contain a quorum of every list that counts now.</summary>
    public bool IsQuorum(ReadOnlySpan<long> servers) =>
        Current.Verifier.IsQuorum(servers) && Next?.Verifier.IsQuorum(servers) != false;

    /// <summary>True if these servers confirm a leader. One of two lists is enough, since the other may be gone.</summary>
    public bool IsBehindLeader(ReadOnlySpan<long> servers) =>
        Current.Verifier.IsQuorum(servers) || Next?.Verifier.IsQuorum(servers) == true;

    /// <inheritdoc cref="QuorumVerifier.WeightOf"/>
    public long WeightOf(long server)
    {
        var list = Current.Voters.Contains(server) ? Current : Next ?? Current;
        return _nominees.ContainsKey(server) ? 1 : list.Verifier.WeightOf(server);
    }

    /// <summary>
    /// While this server looks for a leader, takes the new voters of another voter's next list as nominees. One of them
    /// may have more history than all others, and then nobody else can lead.
    /// </summary>
    public void TakeNomineesOf(long voter)
    {
        if (!MayChange || Others.NewVotersOf(voter) is not { } list
            || Others.ConfigOf(voter)?.Version != Current.Version)
            return;
        var known = _nominees.Count;
        foreach (var member in list.Members.Values.Where(member => member.Id != _self && !_voters.Contains(member.Id)))
            _nominees[member.Id] = member;
        if (_nominees.Count > known)
            OnChanged();
    }

    /// <summary>This server joins a leader that its list lacks, or has left that leader (null).</summary>
    public void SetOutsideLeader(Member? leader)
    {
        if (leader == _outsideLeader)
            return;
        _outsideLeader = leader;
        OnChanged();
    }

    /// <summary>This server is about to get an epoch's history. From now on, an empty disk is a lost one.</summary>
    public void OnEpochBegins()
    {
        if (_isUnsaved && Votes)
            _lists.SaveCurrent();
        _isUnsaved &= !Votes;
        IsOverruled = false;
    }

    public void OnServing()
    {
        if (_nominees.Count > 0)
            OnListsChanged();
    }

    /// <summary>
    /// A newer list is logged here. A leader proposes a list only once the one before it is committed, so that one
    /// becomes the current list. A server that cannot carry out the change must not elect by the old list alone either.
    /// </summary>
    public void Propose(EnsembleConfig next)
    {
        if (next.Version <= NewestVersion)
            return;
        if (MayChange && Next is { } committed)
            Commit(committed);
        _lists.OnProposed(next);
        OnListsChanged();
    }

    /// <inheritdoc cref="SavedConfigs.OnAnnounced"/>
    public void OnAnnounced(EnsembleConfig announced)
    {
        if (!MayChange)
            return;
        _lists.OnAnnounced(announced);
        OnListsChanged();
    }

    /// <inheritdoc cref="SavedConfigs.OnTruncated"/>
    public void OnTruncated(Zxid last)
    {
        _lists.OnTruncated(last);
        OnListsChanged();
    }

    /// <summary>The list is committed: from now on, quorums need only this one.</summary>
    public void Activate(EnsembleConfig committed)
    {
        if (!MayChange || committed.Version <= Current.Version)
            return;

        // The first leader gives the list of its own file a version. Each server may know the others by other names.
        if (committed.IsFromFile && Current.DifferenceTo(committed) is null)
            committed = Current.WithVersion(committed.Version);
        Commit(committed);
        OnListsChanged();
        _outbox.Notices.Add(new Notice(NoticeKind.MembersChanged, _self, committed.Version, committed.Summary));
    }

    /// <summary>
    /// Without a leader, this server takes a newer list that another server uses. Returns false if it is not newer, or
    /// if it has no host in common with the current one: it may belong to another ensemble.
    /// </summary>
    public bool TryTakeFrom(long server)
    {
        if (!MayChange || Others.ConfigOf(server) is not { } list)
            return false;
        if (list.Version <= Current.Version || Others.SharesNoHost(list))
            return false;
        Activate(list);
        return true;
    }

    private void Commit(EnsembleConfig list)
    {
        _lists.OnCommitted(list);
        _isUnsaved = _needsVersion = false;
    }

    private void OnListsChanged()
    {
        _nominees.Clear();
        OnChanged();
    }

    private void OnChanged()
    {
        Others.Own = Current;
        _voters = [.. Current.Voters, .. Next?.Voters ?? new HashSet<long>()];
        Member[] leader = _outsideLeader is null ? [] : [_outsideLeader];
        var newVoters = _voters.Except(Current.Voters).Order().Select(server => Next!.Members[server]);
        var text = Current + ConfigMarkers.Marked(ConfigMarkers.NewVoter, newVoters)
            + ConfigMarkers.Marked(ConfigMarkers.Leader, leader);
        Member[] further = [.. Next?.Members.Values ?? [], .. _nominees.Values, .. leader];
        _outbox.Peers.SetMembers(Current, further, Encoding.UTF8.GetBytes(text));
        Changed();
    }
}
