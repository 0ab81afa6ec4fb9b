using System.ComponentModel;
using System.Text.Json;

namespace Quoll.Tools.Findings;

/// <summary>
/// All kinds of findings. Scripts match their codes, which are these names as in <c>no-quorum</c>, so a name stays once
/// it is released. The reference lists the descriptions.
/// </summary>
internal enum FindingKind
{
    [Description("A check has passed.")] Ok,

    // Running servers
    [Description("No quorum serves, or none can be confirmed.")] NoQuorum,
    [Description("The quorum serves, but has no reserve, or one of its servers has trouble.")] WeakQuorum,
    [Description("A server does not answer.")] NoAnswer,
    [Description("A server accepts the connection, but times out.")] LateAnswer,
    [Description("A server has not joined the quorum.")] NotJoined,
    [Description("A server is not in the member list.")] NoMember,
    [Description("A participant has no vote in the leader's list.")] NoVote,
    [Description("A server's history conflicts with the leader's.")] Conflict,
    [Description("A server has lost contact with the quorum.")] NoLease,
    [Description("Two voters have no connection for elections.")] BrokenLink,
    [Description("A follower or observer serves stale data.")] LaggingLearner,
    [Description("A disk is full.")] FullDisk,
    [Description("A disk hangs.")] HungDisk,
    [Description("A disk syncs slowly.")] SlowDisk,
    [Description("A disk is nearly full.")] LittleDiskSpace,
    [Description("The servers refuse to create a znode.")] WritesRefused,
    [Description("A server has had an unrecoverable error.")] Unrecoverable,
    [Description("A server's data has differed from the leader's.")] DigestMismatch,
    [Description("The zxid's counter will soon force an election.")] ZxidOverflow,
    [Description("The leader's clock differs from this machine's.")] ClocksDiffer,

    // Load
    [Description("Requests take long.")] SlowRequests,
    [Description("Many requests are outstanding.")] QueuedRequests,
    [Description("Requests have exceeded the rate limit.")] RateLimit,
    [Description("A server has refused connections.")] RefusedConnections,
    [Description("Many sessions have expired.")] ExpiredSessions,
    [Description("The other servers could not take one server's clients.")] NoRoom,
    [Description("Few file descriptors are left.")] ManyFiles,
    [Description("A client has very many watches.")] ManyWatches,
    [Description("Java's client cannot list a znode's children.")] ManyChildren,
    [Description("The znodes have over 1 GB of data.")] MuchData,
    [Description("The tree is near its limit.")] FullTree,
    [Description("A sequence number or version is near its limit.")] ZnodeCounter,

    // Agreement
    [Description("The servers' versions differ.")] VersionsDiffer,
    [Description("The servers' settings differ.")] SettingsDiffer,
    [Description("The servers' member lists differ.")] MemberListsDiffer,
    [Description("The servers' session secrets differ.")] SecretsDiffer,
    [Description("The servers trust different CAs.")] CasDiffer,
    [Description("The servers' lists of revoked certificates differ.")] RevokedListsDiffer,
    [Description("The voters' `inheritAcls` differ.")] InheritVotersDiffer,
    [Description("An observer's `inheritAcls` differs.")] InheritObserverDiffers,
    [Description("The file's `inheritAcls` is not in effect.")] InheritNotActive,
    [Description("A server differs from its folder of `quoll init`.")] FolderDiffers,
    [Description("That folder lacks a running server.")] NotInFolder,
    [Description("A member still has `runAlone`.")] RunAlone,

    // Security
    [Description("A server's certificate or CA expires soon.")] OwnCertificateEnds,
    [Description("A client's certificate expires soon.")] ClientCertificateEnds,
    [Description("A server's certificate is not valid now.")] InvalidCertificate,
    [Description("A server cannot use its new certificate or trust store.")] UnusableCertificate,
    [Description("A change of the CA is unfinished.")] CaChange,
    [Description("Clients still use the old CA.")] ClientsOfOldCa,
    [Description("The servers have no list of revoked certificates.")] NoRevokedList,
    [Description("That list is missing or malformed.")] RevokedListUnusable,
    [Description("Curator cannot read the `server.N` entries.")] TlsPortInEntry,
    [Description("Anybody may change a path of `inheritAcls`.")] OpenPath,
    [Description("A path of `inheritAcls` does not exist.")] MissingPath,
    [Description("Applications can open their znodes.")] OpenAclsAllowed,
    [Description("Open znodes have closed parents.")] OpenZnodes,
    [Description("An application may not use its subtree.")] NoSubtree,
    [Description("All users may read the data files.")] ReadableFiles,
    [Description("A Java flag weakens a setting of the file.")] FlagOverrides,

    // A server's start and files
    [Description("The server would not start.")] StartRefused,
    [Description("One reason for that.")] StartObstacle,
    [Description("The start would log a warning.")] StartWarning,
    [Description("A setting is invalid.")] SettingError,
    [Description("A setting is doubtful or ignored.")] SettingWarning,
    [Description("`clientConfigurationFile` is unusable.")] ClientConfiguration,
    [Description("Two members have the same address.")] SharedAddress,
    [Description("This machine lacks the configured address.")] AddressMissing,
    [Description("The admin port is also a client port.")] AdminPortTaken,
    [Description("A member's name does not resolve.")] UnresolvedName,
    [Description("A member's election port is unreachable.")] ElectionPort,
    [Description("A data directory does not exist.")] MissingDirectory,
    [Description("This user cannot write to a data directory.")] Unwritable,
    [Description("Old snapshots and logs are never deleted.")] NoPurge,
    [Description("No server has recorded a backup.")] NoBackup,
    [Description("The last backup is old.")] OldBackup,
    [Description("The data directory is empty, although a server runs.")] EmptyData,
    [Description("The server assumes that its disk was lost.")] LostData,
    [Description("The transaction log is missing.")] MissingLog,
    [Description("The files lack confirmed writes.")] MissingWrites,
    [Description("The log has a gap.")] LogGap,
    [Description("Older logs cannot be replayed.")] HistoryUnusable,
    [Description("The newest state does not match its digest.")] WrongDigest,
    [Description("An older state does not match its digest.")] OldDigest,
    [Description("The files have no digest.")] NoDigest,
    [Description("The tree needs more memory.")] LittleMemory,

    // Migration from Apache
    [Description("Apache's version cannot follow Quoll.")] ApacheTooOld,
    [Description("Apache's version has bugs that a migration can meet.")] ApacheBugs,
    [Description("systemd could start Apache's server again.")] ApacheService,
    [Description("A setting must change first.")] MigrationSetting,
    [Description("Quoll would lack a Java flag of the running server.")] FlagMissing,
    [Description("Quoll would use another value than such a flag.")] FlagDiffers,
    [Description("Quoll does not support such a flag.")] FlagUnsupported,
    [Description("No file of the service has such a flag.")] FlagNotStored,
    [Description("Quoll's purge would delete Apache's files.")] PurgeOfApacheFiles,
    [Description("Removing Apache's package would delete needed files.")] PackageOwnsFiles,

    // What could not be checked
    [Description("A check was skipped; this is no warning.")] NotChecked,
    [Description("A member could not be asked.")] NotAsked,
    [Description("A server has not reported its metrics.")] NoMetrics,
    [Description("No session could be opened.")] NoSession,
    [Description("An ACL was not read.")] AclUnchecked,
    [Description("A server's `inheritAcls` was not read.")] InheritUnchecked,
    [Description("A server's revoked certificates were not read.")] RevokedListUnchecked,
    [Description("A server was not compared with its folder.")] FolderUnchecked,
    [Description("The leader's clock was not checked.")] ClockUnchecked,
    [Description("A pending rejoin or restore replaces the data.")] DataUnchecked,
    [Description("Older files were purged during the check.")] HistoryUnchecked,
    [Description("The running server's Java flags were not read.")] FlagsUnchecked,
    [Description("The service `zookeeper` was not checked.")] ServiceUnchecked,
    [Description("Apache's version is unknown.")] ApacheVersionUnknown,
}

internal static class FindingKinds
{
    public static string Code(this FindingKind kind) => JsonNamingPolicy.KebabCaseLower.ConvertName($"{kind}");
}
