using Quoll.Core;
using Quoll.Core.Election;
using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Storage;
using Quoll.Tests.Storage;

namespace Quoll.Tests.Core.Zab;

/// <summary>Directories whose commit mark is beyond their log, and the votes that their servers hear.</summary>
internal static class DamagedDisks
{
    public static DataDirectory Intact(int last) => new DataDirectory().Log(1, 1, last).Epochs(1, 1);

    public static DataDirectory Damaged(int last, int mark) => WithRecord(Intact(last), Intact(mark), Z.Of(1, mark));

    public static DataDirectory WithRecord(DataDirectory directory, DataDirectory of, Zxid mark)
    {
        var record = new HistoryRecord(TableOf(of), mark, SteppedServer.Config(3).VotersText);
        new MemberNotes(directory.Disk, LogFiles.Directory).Save(MemberNotes.History, record.ToBytes());
        return directory;
    }

    public static EpochTable TableOf(DataDirectory directory) =>
        RecoveredDirectory.From(directory.Disk.Copy()).State.Logged;

    public static bool Said(SteppedServer server, NoticeKind kind) =>
        server.Notices.Exists(notice => notice.Kind == kind);

    public static void Hear(SteppedServer server, long from, ServerState state, long leader, Zxid zxid)
    {
        var config = System.Text.Encoding.UTF8.GetBytes(server.List!.ToString());
        server.Do(peer => peer.OnNotification(from, Notifications.Of(state, leader, zxid, 1, 1, config)));
    }
}
