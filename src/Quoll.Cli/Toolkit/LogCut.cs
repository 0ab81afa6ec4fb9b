using System.Globalization;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Platform;
using Quoll.Protocol.Records;
using Quoll.Server.Files;
using Quoll.Storage;

namespace Quoll.Cli.Toolkit;

/// <summary>Copies the first transactions of a log to a new file.</summary>
internal static class LogCut
{
    /// <summary>Copies the transactions up to a zxid to <c>FILE.choppedZXID</c>, and returns that name.</summary>
    /// <exception cref="ShellException">The log has no transaction with this zxid.</exception>
    public static string After(FileInfo log, long zxid)
    {
        using var reader = new TxnLogReader(new FileDisk { IsReadOnly = true }, log.FullName, LogFile.MaxTxn);
        while (reader.TryRead(out var txn))
        {
            if (ZxidOf(txn) != zxid)
                continue;
            return Copy(log, reader.Position, string.Create(CultureInfo.InvariantCulture, $"{log}.chopped{zxid}"));
        }

        throw new ShellException($"{log} has no transaction 0x{zxid:x}.");
    }

    /// <summary>Copies the transactions before the first damage to <c>FILE.fixed</c>.</summary>
    /// <returns>The name, the number of transactions, and the damage, if there is any.</returns>
    public static (string File, int Count, string? Damage) BeforeDamage(FileInfo log)
    {
        using var reader = new TxnLogReader(new FileDisk { IsReadOnly = true }, log.FullName, LogFile.MaxTxn);
        var (count, damage) = (0, (string?)null);
        try
        {
            while (reader.TryRead(out _))
                count++;
        }
        catch (StorageException e)
        {
            damage = e.Message;
        }

        return (Copy(log, reader.Position, $"{log}.fixed"), count, damage);
    }

    private static long ZxidOf(ReadOnlySpan<byte> txn)
    {
        var reader = new JuteReader(txn);
        return TxnHeader.Read(ref reader).Zxid;
    }

    private static string Copy(FileInfo log, long length, string name)
    {
        // At its next start, Apache's server would read log.1.fixed as a second log.1.
        if (DataDirectory.ForeignWriter(log.DirectoryName!) is { } writer)
        {
            throw new ShellException(
                $"A server is running: {writer}. Stop it, or work on a copy in another directory.");
        }

        using var from = SharedFiles.OpenRead(log.FullName);
        using var to = new FileStream(name, FileMode.CreateNew);
        var block = new byte[1 << 20];
        while (length > 0)
        {
            var count = from.Read(block, 0, (int)Math.Min(block.Length, length));
            if (count == 0)
                throw new ShellException($"{log} was truncated while being read. Check that no server is using it.");
            to.Write(block, 0, count);
            length -= count;
        }

        FileSync.Sync(to);
        return name;
    }
}
