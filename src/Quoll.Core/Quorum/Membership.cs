using System.Text;
using Quoll.Protocol;

namespace Quoll.Core.Quorum;

/// <summary>
/// The members of this server's ensemble, and which of them are a quorum. While the list changes, a quorum must be one of the old list and
/// one of the new: otherwise each list could elect a leader of its own. This server saves a list before it acknowledges anything that
/// depends on it, so that it has the list after a restart.
/// </summary>
internal sealed class Membership
{
    /// <summary>Begins the lines of a list that was replaced, behind the one that replaced it.</summary>
    private const string Was = "#was ";

    private readonly long _self;
    private readonly Outbox _outbox;
    private readonly Dictionary<long, Member> _nominees = [];

    /// <summary>The list that this server's data was agreed on with; null if it is unknown.</summary>
    private EnsembleConfig? _agreed;

    /// <summary>The list that was replaced in the configuration file, while quorums still need it.</summary>
    private EnsembleConfig? _before;

    /// <summary>The last replaced list with which this server follows no leader any more. It may still count in quorums.</summary>
    private EnsembleConfig? _replaced;

    /// <summary>The next list before a leader announced another. It counts again if the leader's tree does not reach this disk.</summary>
    private EnsembleConfig? _displaced;

    /// <summary>This server has not served yet since it would follow no leader with the replaced list.</summary>
    private bool _followsReplaced = true;
    private long[] _changed = [];
    private HashSet<long> _voters = [];

    /// <param name="self">This server.</param>
    /// <param name="configured">The list in the configuration file.</param>
    /// <param name="outbox">Where lists are saved, and changes are reported.</param>
    public Membership(long self, EnsembleConfig configured, Outbox outbox)
    {
        (_self, _outbox) = (self, outbox);
        Current = configured;
        Others = new ConfigComparison(configured);
        OnChanged();
    }

    /// <summary>The current list. Clients read it in <c>/zookeeper/config</c>, and elections send it.</summary>
    public EnsembleConfig Current { get; private set; }

    /// <summary>The list of a <c>reconfig</c> that is logged here and not known to be committed; null without one.</summary>
    public EnsembleConfig? Next { get; private set; }

    /// <summary>Members can change while the servers run (<c>reconfigEnabled</c>).</summary>
    public bool MayChange { get; private set; }

    /// <summary>
    /// The list with which a new epoch begins, if it is not the current one: that of an unfinished change, or a new version of a list that
    /// comes from a file.
    /// </summary>
    public EnsembleConfig? AnnouncedIn(long epoch) => !MayChange ? null
        : Next ?? (Current.Version == 0 || _before is not null ? Current.WithVersion(Zxid.OfEpoch(epoch).Value) : null);

    /// <summary>The lists that other servers use.</summary>
    public ConfigComparison Others { get; }

    /// <summary>The participants of both lists.</summary>
    public IReadOnlySet<long> Voters => _voters;

    /// <summary>The new voters of a change that this server lacks. It may vote for them, but does not count their votes.</summary>
    public IReadOnlyCollection<long> Nominees => _nominees.Keys;

    public bool Votes => _voters.Contains(_self);

    public bool Observes => Current.Members.TryGetValue(_self, out var self) && self.IsObserver;

    /// <summary>The version of the newest list that is known here.</summary>
    public long NewestVersion => Next?.Version ?? Current.Version;

    /// <summary>Called when the current or the next list has changed.</summary>
    public Action Changed { get; set; } = () => { };

    /// <summary>
    /// Takes the lists that were saved on disk. A list of a <c>reconfig</c> is newer than an older one in the configuration file. If a
    /// person has edited the file, both lists count until enough servers use the new one.
    /// </summary>
    /// <param name="recovered">The data directory.</param>
    /// <param name="mayChange">Members can change while the servers run.</param>
    public void Begin(RecoveredState recovered, bool mayChange)
    {
        var (saved, next, replaced) = (recovered.Members, recovered.NextMembers, recovered.ReplacedMembers);
        (_replaced, _displaced) = (replaced, recovered.DisplacedMembers);
        MayChange = mayChange;
        if (mayChange)
            Current = Newer(Current, saved);

        // A server that cannot carry out a change is done with it once its file has the same members.
        if (next?.Version > Current.Version && (mayChange || Current.DifferenceTo(next) is not null))
            Next = next;
        Agree(mayChange && saved?.Version < Current.Version ? null : saved);
        if (replaced is not null && _before is not null && _before.DifferenceTo(replaced) is null)
            (_replaced, _followsReplaced) = (_before, false);
        OnChanged();
        OnCut(recovered.LastZxid);
    }

    /// <summary>
    /// The current list after a start. The version with counter 0 is that of a list from a file, which a person may have edited since.
    /// </summary>
    public static EnsembleConfig Newer(EnsembleConfig configured, EnsembleConfig? saved) =>
        saved is null || saved.Version <= configured.Version ? configured
        : new Zxid(saved.Version).Counter == 0 ? configured.WithVersion(saved.Version)
        : saved;

    /// <summary>True if these servers, each named once, are or contain a quorum of every list that a quorum needs now.</summary>
    public bool IsQuorum(ReadOnlySpan<long> servers) =>
        Current.Verifier.IsQuorum(servers) && Next?.Verifier.IsQuorum(servers) != false && _before?.Verifier.IsQuorum(servers) != false;

    /// <summary>
    /// True if these servers are enough to confirm a leader. The list before an edit no longer counts once a quorum of it uses the new
    /// list: the rest cannot elect a leader. Of a <c>reconfig</c>, one of the two lists is enough, since the other may be gone.
    /// </summary>
    public bool IsBehindLeader(ReadOnlySpan<long> servers) =>
        (Current.Verifier.IsQuorum(servers) || Next?.Verifier.IsQuorum(servers) == true)
        && (_before is null || _before.Verifier.IsQuorum(servers) || _before.Verifier.IsQuorum(_changed));

    /// <inheritdoc cref="QuorumVerifier.WeightOf"/>
    public long WeightOf(long server) =>
        _nominees.ContainsKey(server) ? 1 : (Current.Voters.Contains(server) ? Current : Next ?? Current).Verifier.WeightOf(server);

    /// <summary>
    /// While this server looks for a leader, takes the new voters of another voter's next list as nominees. One of them may have more
    /// history than all others, and then nobody else can lead.
    /// </summary>
    public void TakeNomineesOf(long voter)
    {
        if (!MayChange || Others.NewVotersOf(voter) is not { } list || Others.ListOf(voter)?.Version != Current.Version)
            return;
        var known = _nominees.Count;
        foreach (var member in list.Members.Values.Where(member => member.Id != _self && !_voters.Contains(member.Id)))
            _nominees[member.Id] = member;
        if (_nominees.Count > known)
            OnChanged();
    }

    /// <summary>Another server has sent the list that it uses.</summary>
    public void OnTold()
    {
        if (_before is null)
            return;
        long[] changed = [_self, .. Agreeing().Order()];
        if (changed.AsSpan().SequenceEqual(_changed))
            return;
        _changed = changed;
        var missing = string.Join(", ", _before.Voters.Union(Current.Voters).Except(changed).Order());
        if (missing.Length > 0)
            _outbox.Notices.Add(new Notice(NoticeKind.MembersAwaited, _self, changed.Length, missing));
    }

    /// <summary>
    /// This server has begun to serve, or receives the list of another server while it serves. Returns true if it must tell the other
    /// servers that it no longer follows a leader with the list before an edit.
    /// </summary>
    public bool OnServing(long leader)
    {
        if (_nominees.Count > 0)
        {
            _nominees.Clear();
            OnChanged();
        }

        if (!Votes || (_agreed is not null && _before is null))
            return false;

        // A new server gets its data from a leader, and so under the leader's list.
        if (_agreed is null)
            SaveAgreed(Others.ListOf(leader) ?? Current);
        // While a server with the old list leads, it may commit by a quorum of that list alone.
        if (_before is null || _replaced != _before || (leader != _self && !Agreeing().Contains(leader)))
            return false;
        var isNews = _followsReplaced;
        _followsReplaced = false;

        // The old list counts until a quorum of it follows no leader with that list any more, not even after a restart.
        if (IsQuorum([_self, .. Others.Decided.Where(server => server != _self)]))
        {
            SaveAgreed(Current);
            _outbox.Notices.Add(new Notice(NoticeKind.MembersAgreed, _self, 0, ""));
        }

        if (isNews)
            OnChanged();
        return isNews;
    }

    /// <summary>
    /// The reason why this server must not follow a leader with this list; null if it may. The list was replaced, and a quorum of it need
    /// not share a server with a quorum of the current one.
    /// </summary>
    public string? ObjectionTo(EnsembleConfig? list)
    {
        // Apache's servers do not tell whether they would follow such a leader. So another server may already ignore the old list because
        // they use the new one.
        var replaced = _replaced ?? (_before is not null && IsQuorum([_self, .. Agreeing()]) ? _before : null);
        return replaced is null || list is null || replaced.DifferenceTo(list) is not null || Current.DifferenceTo(list) is null
            || (list.Version > Current.Version && new Zxid(list.Version).Counter != 0)
            ? null
            : $"it uses a list of servers that no longer counts ({list.Summary}): give it the new one, and restart it";
    }

    /// <summary>
    /// True if this server must not promise an epoch to this leader yet: its list is unknown, and may be the replaced one. Quoll's servers
    /// send their lists with each vote, which can arrive late.
    /// </summary>
    public bool MustHearFrom(long leader) => _replaced is not null && Others.ListOf(leader) is null;

    /// <summary>
    /// A newer list is logged here, or a leader has announced it. From now on it counts beside the current one. A leader proposes a list
    /// only once the one before it is committed, so that one becomes the current list. All this also holds for a server that cannot carry
    /// out the change: it must not elect a leader by the old list alone.
    /// </summary>
    public void Propose(EnsembleConfig next)
    {
        if (next.Version <= NewestVersion)
            return;
        if (MayChange && Next is { } committed)
            Use(committed);
        SetNext(next);
        OnChanged();
    }

    /// <summary>The text of a list for a learner. The list before an edit follows while it counts: a new server does not know it.</summary>
    public byte[] Describe(EnsembleConfig list) => TextOf(list, _before);

    /// <summary>The replaced list in a text; null if there is none.</summary>
    public static EnsembleConfig? ReplacedIn(string text) => ConfigComparison.ListInComments(text, Was);

    /// <summary>
    /// The new leader's epoch begins with this list. A list that was logged before, and that the leader does not know, was never committed.
    /// </summary>
    /// <param name="announced">The list.</param>
    /// <param name="before">The list before an edit, if it still counts for the leader.</param>
    public void OnAnnounced(EnsembleConfig announced, EnsembleConfig? before)
    {
        // A new server gets its data under the lists that count for the leader. It needs them as soon as it can elect another one.
        if (_agreed is null && Votes && !(MayChange && announced.Version > Current.Version))
            SaveAgreed(before ?? announced);
        if (Current.DifferenceTo(announced) is null)
            LeaveReplaced();
        if (MayChange)
            SetNext(announced.Version > Current.Version ? announced : null, displaced: Next);
        OnChanged();
    }

    /// <summary>
    /// An epoch begins with the new list. From now on, also after a restart, this server follows no leader that uses the list before an
    /// edit.
    /// </summary>
    public void LeaveReplaced()
    {
        if (_before is null || _replaced == _before)
            return;
        _replaced = _before;
        SaveAgreed(_before);
    }

    /// <summary>The history now ends here: a list after that never existed, and one that it has counts.</summary>
    public void OnCut(Zxid last)
    {
        if (Next?.Version <= last.Value)
            return;

        // If the leader had no newer list, its history lacks the displaced one: it ends before that list, or in a later epoch.
        var isLogged = _displaced is { } list && list.Version > Current.Version && list.Version <= last.Value
            && (Next is not null || new Zxid(list.Version).Epoch == last.Epoch);
        if (Next is null && !isLogged)
            return;
        SetNext(isLogged ? _displaced : null);
        OnChanged();
    }

    /// <summary>The list is committed: from now on, quorums need only this one.</summary>
    public void Activate(EnsembleConfig committed)
    {
        if (!MayChange || committed.Version <= Current.Version)
            return;

        // The first leader gives the list of its own file a version. Each server may know the others by other names.
        if (new Zxid(committed.Version).Counter == 0 && Current.DifferenceTo(committed) is null)
            committed = Current.WithVersion(committed.Version);
        _replaced = null;
        Use(committed);
        if (Next?.Version <= committed.Version)
            SetNext(null);
        OnChanged();
        _outbox.Notices.Add(new Notice(NoticeKind.MembersChanged, _self, committed.Version, committed.Summary));
    }

    /// <summary>
    /// Without a leader, this server takes a newer list that another server uses. Returns false if it is not newer, or if it has no server
    /// in common with the current one: it may belong to another ensemble.
    /// </summary>
    public bool TryTakeFrom(long server)
    {
        if (!MayChange || Others.ListOf(server) is not { } list || list.Version <= Current.Version || Others.IsStrange(server))
            return false;
        Activate(list);
        return true;
    }

    private IEnumerable<long> Agreeing() => Others.Agreeing.Where(server => server != _self);

    private void Use(EnsembleConfig list)
    {
        Current = list;
        _nominees.Clear();
        SaveAgreed(list);
    }

    private void SaveAgreed(EnsembleConfig list)
    {
        Agree(list);
        _outbox.Disk.Add(DiskEffectKind.SaveMembers, default, TextOf(list, _replaced));
    }

    private static byte[] TextOf(EnsembleConfig list, EnsembleConfig? before)
    {
        var text = new StringBuilder(list.ToString());
        foreach (var line in before?.ToString().Split('\n') ?? [])
            text.Append('\n').Append(Was).Append(line);
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    private void Agree(EnsembleConfig? list)
    {
        _agreed = Others.Agreed = list;
        _before = list is not null && Current.DifferenceTo(list) is not null ? list : null;
    }

    private void SetNext(EnsembleConfig? next, EnsembleConfig? displaced = null)
    {
        if (next?.Version == Next?.Version)
            return;
        (Next, _displaced) = (next, displaced);
        _nominees.Clear();
        var text = next is null && displaced is null ? [] : TextOf(next ?? Current, displaced);
        _outbox.Disk.Add(DiskEffectKind.SaveNextMembers, default, text);
    }

    private void OnChanged()
    {
        Others.Own = Current;
        _voters = [.. Current.Voters, .. Next?.Voters ?? new HashSet<long>()];
        var text = _before is not null && _followsReplaced ? $"{Current}\n{ConfigComparison.FollowsReplaced}" : Current.ToString();
        foreach (var server in _voters.Except(Current.Voters).Order())
            text += $"\n{ConfigComparison.NewVoter}server.{server}={Next!.Members[server]}";
        _outbox.Peers.SetMembers(Current, [.. Next?.Members.Values ?? [], .. _nominees.Values], Encoding.UTF8.GetBytes(text));
        Changed();
    }
}
