using Quoll.Admin.Shapes;
using Quoll.Core.Access;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;
using Quoll.Server.Files;
using Quoll.Server.Loop;
using Quoll.Server.Status;
using Quoll.Storage;
using Quoll.Tools.Backups;
using Quoll.Tools.Transactions;

namespace Quoll.Admin.Api;

/// <summary>Reads the newest changes from the log files, which needs nothing of the running server.</summary>
internal sealed class ChangeReader(DataDirectory directory, PeerLoop loop, OtherServers others, LoggedNames names)
{
    private const int MaxFiles = 8;
    private static readonly SemaphoreSlim One = new(1);

    /// <summary>Returns the newest changes below a path and before a zxid.</summary>
    public async Task<ChangesAnswer> ReadAsync(string below, long? before, int limit, ProvedIdentity[] identities, CancellationToken stop)
    {
        // The end of the newest file may be half written: read only what the server has confirmed.
        var last = await loop.AskAsync(peer => peer.LastProcessed);
        var clients = (await ConnectedClients.ReadAsync(loop)).ToLookup(
            client => $"0x{client.SessionId:x}", ClientReport.AddressOf);
        var until = Math.Min(last.Value, before - 1 ?? long.MaxValue);
        var read = await WithholdAsync(await ReadFilesAsync(() => Read(below, until, limit, stop), stop), below, identities, stop);
        var elsewhere = await others.FindSessionsAsync(read.Changes.Select(each => each.Session).Where(id => !clients.Contains(id)), stop);
        return read with
        {
            Changes = [.. read.Changes.Select(each => each with
            {
                Client = clients[each.Session].FirstOrDefault() ?? elsewhere[each.Session].FirstOrDefault()?.Client,
            })],
        };
    }

    /// <summary>Runs one reader of whole files at a time, so that all consoles together use at most one processor for that.</summary>
    public static async Task<T> ReadFilesAsync<T>(Func<T> read, CancellationToken stop)
    {
        await One.WaitAsync(stop);
        try
        {
            return await Task.Run(read, stop);
        }
        finally
        {
            One.Release();
        }
    }

    private async Task<ChangesAnswer> WithholdAsync(ChangesAnswer read, string below, ProvedIdentity[] identities, CancellationToken stop)
    {
        if (read.Changes is not [.., var oldest])
            return read;
        var since = new Zxid(Parameters.ReadHex("zxid", oldest.Zxid)!.Value);
        var shown = await names.ShownAsync([.. read.Changes.Select(each => each.Path).OfType<string>()], since, below, identities, stop);
        List<ChangeAnswer> changes = [.. read.Changes.Where(each => each.Path is null || shown.Contains(each.Path))];
        return read with { Changes = changes, Withheld = read.Changes.Count - changes.Count };
    }

    private ChangesAnswer Read(string below, long until, int limit, CancellationToken stop)
    {
        var (found, reachesBack, next) = (new List<LoggedChange>(), default(long?), default(long?));
        var files = DataFiles.Logs(directory.Disk, directory.Logs).Where(file => file.Zxid.Value <= until).Reverse().ToList();
        for (var i = 0; i < Math.Min(files.Count, MaxFiles) && found.Count < limit; i++)
        {
            var (here, oldest) = ReadFile(files[i].Path, below, until, limit, stop);
            reachesBack = oldest ?? reachesBack;
            found.AddRange(here.Reverse());
            next = found.Count > limit ? found[limit - 1].Header.Zxid : i + 1 < files.Count ? files[i].Zxid.Value : null;
        }

        var changes = found.Take(limit).Select(each => new ChangeAnswer(
            $"0x{each.Header.Zxid:x}", each.Header.Time, each.Kind, each.Path, $"0x{each.Header.ClientId:x}", null, each.Detail));
        return new ChangesAnswer(reachesBack, next is not null, next is null ? null : $"0x{next:x}", [.. changes]);
    }

    // The newest changes of one file, oldest first: one more than the limit, to tell whether there are more.
    private static (Queue<LoggedChange> Found, long? Oldest) ReadFile(
        string path, string below, long until, int limit, CancellationToken stop)
    {
        var (found, oldest) = (new Queue<LoggedChange>(), default(long?));
        using var reader = new TxnLogReader(new FileDisk { IsReadOnly = true }, path, BackupSource.MaxTxn);
        while (reader.TryRead(out var txn))
        {
            stop.ThrowIfCancellationRequested();
            var body = new JuteReader(txn);
            var header = TxnHeader.Read(ref body);
            oldest ??= header.Time;
            if (header.Zxid <= until)
            {
                foreach (var change in LoggedChange.In(txn).Where(change => change.IsBelow(below)))
                    found.Enqueue(change);
            }

            while (found.Count > limit + 1)
                found.Dequeue();
            if (header.Zxid >= until)
                break;
        }

        return (found, oldest);
    }
}
