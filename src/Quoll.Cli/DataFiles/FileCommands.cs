using System.CommandLine;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;
using Quoll.Storage;

namespace Quoll.Cli;

/// <summary>Commands that read the files of a data directory, Apache's or Quoll's, without a server.</summary>
internal static class FileCommands
{
    public static IEnumerable<Command> All(ShellContext shell) => [Log(shell), Snapshot(shell)];

    private static Argument<FileInfo> File(string name) => new Argument<FileInfo>(name).AcceptExistingOnly();

    private static Command Log(ShellContext shell)
    {
        var file = File("file");
        var verify = new Option<bool>("--verify") { Description = "Only check the file for corruption." };
        var other = new Option<FileInfo>("--compare")
        {
            Description = "Compare with another log, over the range of zxids that both contain; "
                + "the exit code is 1 if they differ.",
        };
        var help = "List the transactions of a log file, or of all logs in a directory.\nquoll log /var/lib/zookeeper\n"
            + "quoll log one/version-2/log.100000001 --compare two/version-2/log.100000001";
        return shell.Define("log", help, StreamedOutput.Of(invocation =>
        {
            if (invocation.Get(other) is { } second)
            {
                using var first = new LogFile(invocation.Get(file));
                Compare(invocation, first, second);
                return;
            }

            foreach (var each in LogsIn(invocation.Get(file)))
                Show(invocation, each, isListed: !invocation.Get(verify));
        }), file, verify, other.AcceptExistingOnly());
    }

    // Returns all logs of a directory, or of its subdirectory version-2, oldest first.
    private static List<FileInfo> LogsIn(FileInfo file)
    {
        if (!Directory.Exists(file.FullName))
            return [file];
        var inside = Path.Combine(file.FullName, DataFiles.Version);
        var directory = Directory.Exists(inside) ? inside : file.FullName;
        var logs = DataFiles.Logs(new FileDisk(), directory).ConvertAll(log => new FileInfo(log.Path));
        return logs.Count > 0 ? logs : throw new ShellException($"There is no log in {directory}.");
    }

    private static void Show(Invocation invocation, FileInfo file, bool isListed)
    {
        using var log = new LogFile(file);
        var (count, last) = (0, 0L);
        while (log.MoveNext())
        {
            var txn = log.Current;
            (count, last) = (count + 1, txn.Zxid);
            if (!isListed)
                continue;
            invocation.Stop.ThrowIfCancellationRequested();
            invocation.Show(() => txn.ToString(), () => ToJson(txn));
        }

        var followed = log.IsFollowed ? ", followed by complete ones" : "";
        var end = $"an incomplete transaction at offset {log.Position}{followed}";
        if (isListed && log.IsTorn)
            invocation.Console.Note($"After the transactions listed above, the log has {end}.");
        if (!isListed)
        {
            invocation.Show(
                () => $"{count} complete transactions, the last 0x{last:x}, {log.Position} bytes{(log.IsTorn ? $"; then {end}" : "")}",
                () => new JsonObject { ["transactions"] = count, ["last"] = last, ["torn"] = log.IsTorn });
        }
    }

    private static Command Snapshot(ShellContext shell)
    {
        var file = File("file");
        var verify = new Option<bool>("--verify") { Description = "Only check the file for corruption." };
        var other = new Option<FileInfo>("--compare")
        {
            Description = "Show the differences from another snapshot; the exit code is 1 if they differ.",
        };
        var help = "List the znodes of a snapshot file.\nquoll snapshot --verify data/version-2/snapshot.0";
        return shell.Define("snapshot", help, StreamedOutput.Of(invocation =>
        {
            if (invocation.Get(other) is { } second)
            {
                Compare(invocation, Digests(invocation.Get(file)), Digests(second));
                return;
            }

            var isListed = !invocation.Get(verify);
            var listing = new SnapshotListing((path, data, _, stat) =>
            {
                if (isListed)
                {
                    invocation.Stop.ThrowIfCancellationRequested();
                    invocation.Show(
                        () => $"{path} ({data.Length} bytes, version {stat.Version}, mzxid 0x{stat.Mzxid:x})",
                        () => ToJson(path, data, stat));
                }
            });
            Read(invocation.Get(file), listing);
            if (!isListed)
            {
                invocation.Show(
                    () => $"{listing.Znodes} znodes, {listing.Bytes} bytes of data, {listing.Sessions} sessions",
                    () => new JsonObject { ["znodes"] = listing.Znodes, ["bytes"] = listing.Bytes, ["sessions"] = listing.Sessions });
            }
        }), file, verify, other.AcceptExistingOnly());
    }

    private static JsonObject ToJson(TxnText txn) => new()
    {
        ["zxid"] = txn.Zxid,
        ["time"] = StatText.Utc(txn.Time),
        ["session"] = $"0x{txn.Session:x}",
        ["what"] = txn.What,
    };

    private static JsonObject ToJson(string path, byte[] data, StatPersisted stat) => new()
    {
        { "path", path }, JsonAnswer.Data(data, ByteFormat.Text), { "mzxid", stat.Mzxid }, { "version", stat.Version },
        { "ephemeralOwner", $"0x{stat.EphemeralOwner:x}" },
    };

    private static void Read(FileInfo file, ISnapshotHandler handler)
    {
        using var reader = new SnapshotReader(new FileDisk { IsReadOnly = true }, file.FullName, LogFile.MaxTxn);
        reader.ReadAll(handler);
    }

    // A digest of 16 bytes for each znode, because two whole snapshots may not fit in memory.
    private static Dictionary<string, UInt128> Digests(FileInfo file)
    {
        var digests = new Dictionary<string, UInt128>();
        Read(file, new SnapshotListing((path, data, acl, stat) =>
        {
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            hash.AppendData(data);
            hash.AppendData(acl);
            hash.AppendData(Encoding.UTF8.GetBytes($"{stat} {data.Length}"));
            digests[path] = BitConverter.ToUInt128(hash.GetHashAndReset());
        }));
        return digests;
    }

    private static void Compare(Invocation invocation, Dictionary<string, UInt128> left, Dictionary<string, UInt128> right)
    {
        foreach (var path in left.Keys.Union(right.Keys).Order(StringComparer.Ordinal))
        {
            var sign = !right.TryGetValue(path, out var two) ? '-' : !left.TryGetValue(path, out var one) ? '+' : one != two ? '~' : ' ';
            if (sign == ' ')
                continue;
            invocation.ExitCode = ExitCode.Refused;
            invocation.Show(() => $"{sign} {path}", () => $"{sign} {path}");
        }
    }

    private static void Compare(Invocation invocation, LogFile left, FileInfo other)
    {
        using var right = new LogFile(other);
        var count = LogDiff.Run(
            left, right,
            (sign, txn) => invocation.Show(() => $"{sign} {txn}", () => $"{sign} {txn}"),
            invocation.Console.Note);
        if (count > 0)
            invocation.ExitCode = ExitCode.Refused;
    }

    private delegate void Znode(string path, byte[] data, byte[] acl, StatPersisted stat);

    private sealed class SnapshotListing(Znode print) : ISnapshotHandler
    {
        // Each snapshot has its own numbers for ACLs, so compare the ACLs themselves.
        private readonly Dictionary<long, byte[]> _acls = [];

        public long Znodes { get; private set; }

        public long Bytes { get; private set; }

        public long Sessions { get; private set; }

        public void OnSession(long sessionId, int timeout) => Sessions++;

        public void OnAcl(long key, JuteVector<Acl> acl) => _acls[key] = acl.Encoded.ToArray();

        public void OnZnode(JuteBytes path, JuteBytes data, long aclKey, in StatPersisted stat)
        {
            (Znodes, Bytes) = (Znodes + 1, Bytes + data.Length);
            var shown = path.Length == 0 ? "/" : path.ToString();
            print(shown, data.Span.ToArray(), _acls.GetValueOrDefault(aclKey, []), stat);
        }

        public void OnDigest(Zxid zxid, int version, long digest)
        {
        }
    }
}
