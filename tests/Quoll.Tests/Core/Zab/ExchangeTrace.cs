using Quoll.Core;
using Quoll.Core.Election;
using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Tests.Core.Zab;

/// <summary>
/// Records what the servers of an ensemble do, one line for each effect and notice. Pings and the reports of
/// <c>inheritAcls</c> are left out.
/// </summary>
internal sealed class ExchangeTrace
{
    private readonly List<string> _lines = [];
    private readonly Dictionary<Link, long> _targets = [];

    /// <summary>The one client whose replies are recorded, too.</summary>
    public TestClient? Client { get; set; }

    /// <summary>Returns the lines since the last call.</summary>
    public string[] Take()
    {
        var lines = _lines.ToArray();
        _lines.Clear();
        return lines;
    }

    /// <summary>Drops the new lines of a server that has crashed: it has only seen the test break its links.</summary>
    public void OnCrashed(string server) => _lines.RemoveAll(line => line.Split(' ')[0] == server);

    public void Add(long server, Outbox outbox)
    {
        foreach (var notice in outbox.Notices.Where(notice => notice.Kind != NoticeKind.ConnectionClosed))
            _lines.Add($"{server}       {notice.Kind} {TextOf(notice)}".TrimEnd());
        foreach (var effect in outbox.Disk.Effects)
            _lines.Add($"{server} disk  {effect.Kind}{(effect.Zxid == default ? "" : $" {effect.Zxid}")}");
        foreach (var effect in outbox.Peers.Effects)
            Add(server, effect, outbox.Peers.Bytes.Written.Slice(effect.Offset, effect.Length).ToArray());
        foreach (var effect in outbox.Clients.Effects)
        {
            if (effect.Client.Host != Client)
                continue;
            if (effect.Kind == ClientEffectKind.Close)
                _lines.Add($"{server} -> client  (Close)");
            else
                AddReplies(server, outbox.Clients.Bytes.Written.Slice(effect.Offset, effect.Length).ToArray());
        }
    }

    private void AddReplies(long server, byte[] bytes)
    {
        for (var frames = new BytesReader(bytes); frames.Left > 0;)
        {
            var header = new BytesReader(frames.Buffer()!);
            var (xid, zxid, error) = (header.Int(), new Zxid(header.Long()), (ErrorCode)header.Int());
            var text = zxid.Value == Farewell.Zxid ? "Farewell" : $"Reply to request {xid}: {error}, {zxid}";
            _lines.Add($"{server} -> client  {text}");
        }
    }

    // Only a real server has an address for that text.
    private static string? TextOf(Notice notice) => notice.Kind == NoticeKind.LearnerNotListed ? $"{notice.Id}" : notice.Text;

    private void Add(long server, in PeerEffect effect, byte[] bytes)
    {
        if (effect.Kind == PeerEffectKind.Connect)
            _targets[effect.Link!] = effect.Server;
        var to = effect.Link is not { } link ? effect.Server
            : link.Host is Wire { Other: { } other } ? other.Server.Id
            : _targets.GetValueOrDefault(link);
        switch (effect.Kind)
        {
            case PeerEffectKind.Notify:
                Assert.True(Notification.TryRead(bytes, out var said));
                var (leader, zxid, epoch) = said.Vote;
                var vote = leader == long.MinValue ? "nobody" : $"{leader}, {zxid}, epoch {epoch}";
                _lines.Add($"{server} -> {to}  {said.State}: votes for {vote}, round {said.Round}");
                break;
            case PeerEffectKind.Send:
                _lines.AddRange(
                    from packet in Packet.All(bytes)
                    where packet.Type is not (PacketType.Ping or PacketType.InheritAcls)
                    select $"{server} -> {to}  {packet.Type}{(packet.Zxid.Value == -1 ? "" : $" {packet.Zxid}")}");
                break;
            default:
                var part = effect.To == default ? "" : $" {effect.From} to {effect.To}";
                _lines.Add($"{server} -> {to}  ({effect.Kind}{part})");
                break;
        }
    }
}
