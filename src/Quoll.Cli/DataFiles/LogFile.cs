using Quoll.Storage;
using Quoll.Tools.Backups;
using Quoll.Tools.Transactions;

namespace Quoll.Cli;

/// <summary>The transactions of a log file, one after the other.</summary>
internal sealed class LogFile(FileInfo file) : IDisposable
{
    /// <summary>Longer than any transaction that servers write: a larger length is damage.</summary>
    public const int MaxTxn = BackupSource.MaxTxn;

    private readonly TxnLogReader _reader = new(new FileDisk { IsReadOnly = true }, file.FullName, MaxTxn);
    private byte[] _bytes = [];
    private int _length;
    private int _bodyLength;

    public TxnText Current { get; private set; }

    /// <summary>The offset at which the last complete transaction ends.</summary>
    public long Position => _reader.Position;

    /// <summary>After the last complete transaction, there is an incomplete one.</summary>
    public bool IsTorn => _reader.Torn;

    /// <summary>Complete transactions follow the incomplete one.</summary>
    public bool IsFollowed => _reader.IsFollowed;

    private ReadOnlySpan<byte> Body => _bytes.AsSpan(0, _bodyLength);

    private ReadOnlySpan<byte> Digest => _bytes.AsSpan(_bodyLength.._length);

    /// <summary>Reads the next transaction; false at the end.</summary>
    /// <exception cref="StorageException">The file is damaged.</exception>
    public bool MoveNext()
    {
        if (!_reader.TryRead(out var txn))
            return false;
        if (_bytes.Length < txn.Length)
            _bytes = new byte[txn.Length];
        txn.CopyTo(_bytes);
        _length = txn.Length;
        var decoded = DecodedTxn.Read(txn, wantsContents: _ => false);
        (Current, _bodyLength) = (TxnText.Of(decoded), decoded.Length);
        return true;
    }

    /// <summary>
    /// Compares the current transactions. The digests of the tree count only if both have one, because servers may omit them.
    /// </summary>
    public bool IsSameAs(LogFile other) =>
        Body.SequenceEqual(other.Body) && (Digest.IsEmpty || other.Digest.IsEmpty || Digest.SequenceEqual(other.Digest));

    public void Dispose() => _reader.Dispose();

    public override string ToString() => file.ToString();
}
