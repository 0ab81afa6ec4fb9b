using Microsoft.Extensions.Logging;
using Quoll.Core;

namespace Quoll.Server.Peers;

/// <summary>The log messages about other servers: connections, elections and synchronisation.</summary>
internal static partial class PeerLogMessages
{
    public static void PeerNotice(this ILogger logger, Notice notice)
    {
        switch (notice.Kind)
        {
            case NoticeKind.Looking:
                logger.Looking(notice.Text);
                break;
            case NoticeKind.ServingReads:
                logger.ServingReads(notice.Text);
                break;
            case NoticeKind.Elected:
                logger.Elected(notice.Id, notice.Text);
                break;
            case NoticeKind.Leading:
                logger.Leading(notice.Text);
                break;
            case NoticeKind.Following:
                logger.Following(notice.Id, notice.Text);
                break;
            case NoticeKind.RoleEnded:
                logger.RoleEnded(notice.Id, notice.Text);
                break;
            case NoticeKind.LearnerInSync:
                logger.LearnerInSync(notice.Id, notice.Text);
                break;
            case NoticeKind.LearnerRefused:
                logger.LearnerRefused(notice.Id, notice.Text);
                break;
            case NoticeKind.NotificationDropped:
                logger.NotificationDropped(notice.Id, notice.Text);
                break;
            case NoticeKind.StrangerRefused:
                logger.StrangerRefused(notice.Text);
                break;
            case NoticeKind.DatagramDropped:
                logger.DatagramDropped(notice.Text);
                break;
            case NoticeKind.NoAnswer:
                logger.NoAnswer(notice.Text);
                break;
            case NoticeKind.HistoryDoubted:
                logger.HistoryDoubted(notice.Text);
                break;
            case NoticeKind.LeaseEnded:
                logger.LeaseEnded(notice.Value);
                break;
            case NoticeKind.LeaseRenewed:
                logger.LeaseRenewed();
                break;
            default:
                logger.MembersNotice(notice);
                break;
        }
    }

    private static void MembersNotice(this ILogger logger, in Notice notice)
    {
        switch (notice.Kind)
        {
            case NoticeKind.LearnerNotListed:
                logger.LearnerNotListed(notice.Id, notice.Text);
                break;
            case NoticeKind.ConfigDiffers:
                logger.ConfigDiffers(notice.Id, notice.Text);
                break;
            case NoticeKind.Rejoining:
                logger.Rejoining(notice.Id);
                break;
            case NoticeKind.RunsAlone:
                logger.RunsAlone();
                break;
            case NoticeKind.WritesMissing:
                logger.WritesMissing(notice.Text, notice.Value);
                break;
            case NoticeKind.MembersChanged:
                logger.EnsembleChanged(notice.Text, notice.Value);
                break;
        }
    }

    [LoggerMessage(40, LogLevel.Information, "looking for a leader; {Has}")]
    private static partial void Looking(this ILogger logger, string? has);

    [LoggerMessage(41, LogLevel.Information, "server {Leader} was elected, {What}")]
    private static partial void Elected(this ILogger logger, long leader, string? what);

    [LoggerMessage(39, LogLevel.Warning, "no leader: until there is one, the server answers only reads of clients that allow it, {What}")]
    private static partial void ServingReads(this ILogger logger, string? what);

    [LoggerMessage(42, LogLevel.Information, "this server leads, {Epoch}")]
    private static partial void Leading(this ILogger logger, string? epoch);

    [LoggerMessage(43, LogLevel.Information, "this server follows server {Leader}, {Epoch}")]
    private static partial void Following(this ILogger logger, long leader, string? epoch);

    [LoggerMessage(44, LogLevel.Warning, "lost leader {Leader}: {Why}")]
    private static partial void RoleEnded(this ILogger logger, long leader, string? why);

    [LoggerMessage(400, LogLevel.Warning,
        "no quorum has confirmed this server for {Ms} ms: it holds its clients' requests, and closes their connections "
        + "if that lasts")]
    private static partial void LeaseEnded(this ILogger logger, long ms);

    [LoggerMessage(401, LogLevel.Information, "a quorum has confirmed this server: it reads its clients' requests again")]
    private static partial void LeaseRenewed(this ILogger logger);

    [LoggerMessage(45, LogLevel.Information, "server {Learner} is in sync: {How}")]
    private static partial void LearnerInSync(this ILogger logger, long learner, string? how);

    [LoggerMessage(46, LogLevel.Warning, "server {Learner} was disconnected: {Why}")]
    private static partial void LearnerRefused(this ILogger logger, long learner, string? why);

    [LoggerMessage(47, LogLevel.Warning, "server {Server} sent {What}; it is dropped")]
    private static partial void NotificationDropped(this ILogger logger, long server, string? what);

    [LoggerMessage(67, LogLevel.Warning, "the configuration of server {Server} differs from this server's; {Difference}")]
    private static partial void ConfigDiffers(this ILogger logger, long server, string? difference);

    [LoggerMessage(48, LogLevel.Warning, "refused a server's connection from {Remote}: {Why}")]
    public static partial void PeerRefused(this ILogger logger, string remote, string why);

    [LoggerMessage(49, LogLevel.Warning, "closed the connection of {Remote}: it does not read, and has to reconnect")]
    public static partial void PeerCutOff(this ILogger logger, string remote);

    [LoggerMessage(50, LogLevel.Information, "cannot reach server {Server} yet: {Why}")]
    public static partial void PeerNotReached(this ILogger logger, long server, string why);

    [LoggerMessage(51, LogLevel.Debug, "connected for elections with server {Server}, {Remote}")]
    public static partial void ElectionConnected(this ILogger logger, long server, string remote);

    [LoggerMessage(52, LogLevel.Debug, "the connection for elections with server {Server} ended")]
    public static partial void ElectionDisconnected(this ILogger logger, long server);

    [LoggerMessage(53, LogLevel.Information, "{Part} was sent to {Remote} in {Ms} ms")]
    public static partial void HistorySent(this ILogger logger, string part, string remote, long ms);

    [LoggerMessage(54, LogLevel.Warning, "{Part} could not be sent to {Remote}: {Why}")]
    public static partial void HistoryNotSent(this ILogger logger, string part, string remote, string why);

    [LoggerMessage(55, LogLevel.Warning, "cannot resolve this server's own address {Host}: it listens at every address")]
    public static partial void OwnAddressUnknown(this ILogger logger, string host);

    [LoggerMessage(230, LogLevel.Warning,
        "myid says {Own}, but this machine has the address of server {Other} ({OtherHost}), and not that of its own "
        + "line ({OwnHost}). Check whether the data directory or the file myid belongs to another machine")]
    public static partial void MyIdOfAnotherMachine(
        this ILogger logger, long own, long other, string otherHost, string ownHost);

    [LoggerMessage(208, LogLevel.Information, "the ensemble now has {Members} (version {Version:x})")]
    private static partial void EnsembleChanged(this ILogger logger, string? members, long version);

    [LoggerMessage(211, LogLevel.Warning,
        "the list of servers in the configuration is not that of the last reconfig, and does not count: {Difference}. If it is right, "
        + "stop all servers, give all of them this list, delete {File} on each, and start them")]
    public static partial void ListNotUsed(this ILogger logger, string difference, string file);

    [LoggerMessage(84, LogLevel.Warning,
        "the data directory {Directory} has a list of servers and no data: its disk was lost. This server does not vote until a leader "
        + "has sent it all data. If it is to be new, stop it and delete {File}")]
    public static partial void LostMember(this ILogger logger, string directory, string file);

    [LoggerMessage(75, LogLevel.Warning,
        "this server's own address {Host} is {Address}, which only this machine can reach: it listens for the others at every address. "
        + "On Debian and Ubuntu, /etc/hosts has such a line")]
    public static partial void OwnAddressIsLoopback(this ILogger logger, string host, string address);

    [LoggerMessage(68, LogLevel.Warning,
        "the data directory {Directory} is empty, and db.autocreate=false: its disk was lost. This server does not vote until a leader "
        + "has sent it all data. If it is to be new, stop it and create the file {Marker}")]
    public static partial void LostServer(this ILogger logger, string directory, string marker);

    [LoggerMessage(56, LogLevel.Warning, "cut the history after {Zxid}: the leader does not have the rest")]
    public static partial void HistoryCut(this ILogger logger, string zxid);

    [LoggerMessage(57, LogLevel.Information, "the leader's snapshot of {Zxid} is on disk and replaces all that was there")]
    public static partial void HistoryAdopted(this ILogger logger, string zxid);

    [LoggerMessage(69, LogLevel.Error,
        "the digest after {Zxid} is not the leader's: this server has another tree, and asks the leader for a whole one")]
    private static partial void HistoryDoubted(this ILogger logger, string? zxid);

    [LoggerMessage(71, LogLevel.Warning, "the files that this server has given up are kept in {Path}, until you delete them")]
    public static partial void HistorySetAside(this ILogger logger, string path);

    [LoggerMessage(402, LogLevel.Error, "{Conflict}")]
    public static partial void HistoryConflict(this ILogger logger, string conflict);

    [LoggerMessage(403, LogLevel.Warning,
        "after quoll rejoin, this server is empty: it votes only as server {Server} does, and follows only its leader. "
        + "If that is an observer and no leader is elected, run the command again with a voter")]
    private static partial void Rejoining(this ILogger logger, long server);

    [LoggerMessage(404, LogLevel.Warning,
        "this server runs without other voters, on the data of an ensemble. The other members will lack what clients write now")]
    private static partial void RunsAlone(this ILogger logger);

    [LoggerMessage(405, LogLevel.Warning,
        "the history ends at {Last}, before the confirmed write 0x{Mark:x}: files were lost, or replaced by older ones")]
    private static partial void WritesMissing(this ILogger logger, string? last, long mark);

    [LoggerMessage(406, LogLevel.Information,
        "this server ran without other voters, and no client wrote: its history ends at {Zxid} again")]
    public static partial void LoneRunUndone(this ILogger logger, string zxid);

    [LoggerMessage(407, LogLevel.Warning, "quoll.history could not be written: {Why}")]
    public static partial void RecordFailed(this ILogger logger, string why);

    [LoggerMessage(58, LogLevel.Warning,
        "cannot cut the history after {Zxid}, as the leader requires: all snapshots here are newer. The server requests a whole tree")]
    public static partial void HistoryNotCut(this ILogger logger, string zxid);

    [LoggerMessage(59, LogLevel.Warning, "refused a server's connection from {FromAndWhy}")]
    private static partial void StrangerRefused(this ILogger logger, string? fromAndWhy);

    [LoggerMessage(60, LogLevel.Warning,
        "server {Learner} ({Remote}) follows, but is not in the configuration: it gets all changes and has no vote")]
    private static partial void LearnerNotListed(this ILogger logger, long learner, string? remote);

    [LoggerMessage(61, LogLevel.Information,
        "server {Server} has connected for elections again, from {Remote}; this server closed its connection from {Before}. "
        + "If this goes on, two servers have one number")]
    public static partial void ElectionReplaced(this ILogger logger, long server, string remote, string before);

    [LoggerMessage(62, LogLevel.Warning,
        "server {Server} has connected for elections from {Remote}, but is not in the configuration: its vote does not count")]
    public static partial void ElectionStranger(this ILogger logger, long server, string remote);

    [LoggerMessage(63, LogLevel.Warning, "dropped a datagram from {FromAndWhy}")]
    private static partial void DatagramDropped(this ILogger logger, string? fromAndWhy);

    [LoggerMessage(64, LogLevel.Information, "still looking for a leader; no answer from server {Servers}")]
    private static partial void NoAnswer(this ILogger logger, string? servers);

    [LoggerMessage(65, LogLevel.Debug, "a datagram could not be received: {Why}")]
    public static partial void DatagramNotReceived(this ILogger logger, string why);

    [LoggerMessage(66, LogLevel.Debug, "an answer could not be sent to {Remote}: {Why}")]
    public static partial void DatagramNotSent(this ILogger logger, string remote, string why);
}
