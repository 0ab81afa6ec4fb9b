using System.ComponentModel.DataAnnotations;
using Quoll.Core;

namespace Quoll.Server.Status;

/// <summary>An event on a server, as the HTTP API shows it.</summary>
internal sealed record EventAnswer(
    long At, [property: AllowedValues("ok", "warn", "fault")] string Weight, string Text,
    int Count = 1, string Server = "");

/// <summary>The last events on this server that matter to an operator, for the console. The log has all events.</summary>
internal sealed class RecentEvents
{
    private const int Kept = 20;

    /// <summary>An event that recurs within this time (ms) is counted, so that it does not displace the others.</summary>
    private const long Together = 5 * 60_000;

    private readonly List<(string Kind, EventAnswer Event)> _all = [];

    /// <summary>Returns the events, oldest first.</summary>
    public EventAnswer[] Read()
    {
        lock (_all)
            return [.. _all.Select(each => each.Event)];
    }

    public void Add(in Notice notice, long self, long now)
    {
        var (weight, text) = notice.Kind switch
        {
            NoticeKind.Leading => ("ok", "became the leader"),
            NoticeKind.Following => ("ok", $"began to follow server {notice.Id}"),
            NoticeKind.RoleEnded when notice.Cause == EndCause.Handover => notice.Id == self
                ? ("ok", $"stepped down as the leader: {notice.Text}")
                : ("ok", $"stopped following server {notice.Id}, which handed over the leadership"),
            NoticeKind.RoleEnded when notice.IsOwnStop => ("ok", $"left server {notice.Id} in order to stop"),
            NoticeKind.RoleEnded when notice.Id == self => ("warn", $"stopped leading: {notice.Text}"),
            NoticeKind.RoleEnded => ("warn", $"lost server {notice.Id}: {notice.Text}"),
            NoticeKind.LearnerRefused => ("warn", $"lost server {notice.Id}: {notice.Text}"),
            NoticeKind.MembersChanged => ("ok", $"applied a new ensemble configuration: {notice.Text}"),
            NoticeKind.SessionExpired => ("warn", "expired a session"),
            NoticeKind.SessionEndRequested => ("warn",
                $"ended session 0x{notice.Id:x} at the request of {notice.Text}"),
            NoticeKind.TimePassedUnseen => ("warn", $"stalled for {notice.Value} ms"),
            NoticeKind.DigestMismatch => ("fault", "found that its data differs from its leader's"),
            NoticeKind.HistoryConflict => ("fault",
                "does not join the ensemble, because its history conflicts with the leader's"),
            NoticeKind.Rejoining => ("warn",
                $"began to replace its data with a copy from server {notice.Id}, as requested with quoll rejoin"),
            NoticeKind.DiskFull => ("fault", "found its disk full"),
            NoticeKind.DiskHasRoom => ("ok", "has free space on its disk again"),
            _ => default((string, string?)),
        };

        // These are counted together, although their numbers differ. Each caller who ends sessions has its own count.
        var isVaried = notice.Kind is NoticeKind.TimePassedUnseen or NoticeKind.SessionEndRequested;
        if (text is not null)
            Add(isVaried ? $"{notice.Kind} {notice.Text}" : text, new EventAnswer(now, weight, text));
    }

    public void AddStart(long now) => Add("start", new EventAnswer(now, "ok", "started"));

    public void AddSlowSync(TimeSpan took, long now) =>
        Add("sync", new EventAnswer(now, "warn", $"took {(long)took.TotalMilliseconds} ms for a disk sync"));

    private void Add(string kind, EventAnswer added)
    {
        lock (_all)
        {
            var same = _all.FindLastIndex(each => each.Kind == kind && added.At - each.Event.At < Together);
            if (same >= 0)
                added = added with { Count = _all[same].Event.Count + 1 };
            if (same >= 0 || _all.Count == Kept)
                _all.RemoveAt(Math.Max(same, 0));
            _all.Add((kind, added));
        }
    }
}
