using System.IO.Compression;
using Quoll.Storage.Compression;

namespace Quoll.Storage;

/// <summary>A disk file as a stream from its beginning, for the codecs.</summary>
/// <param name="file">The file, which is disposed with the stream.</param>
internal sealed class DiskFileStream(IDiskFile file) : ForwardStream
{
    private long _position;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override long Length => file.Length;

    public override long Position { get => _position; set => throw new NotSupportedException(); }

    public override int Read(Span<byte> buffer)
    {
        var read = file.Read(_position, buffer);
        _position += read;
        return read;
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        file.Write(_position, buffer);
        _position += buffer.Length;
    }

    /// <summary>Opens a file of a snapshot, and decompresses it if it is compressed. The result owns the file.</summary>
    public static Stream OpenSnapshot(DiskFileStream file, string path) => file.CompressionFor(path) switch
    {
        SnapshotCompression.Gzip => new GZipStream(file, CompressionMode.Decompress),
        SnapshotCompression.Snappy => new SnappyStream(file, CompressionMode.Decompress),
        _ => file,
    };

    // A download from the admin server may have lost the suffix of its name.
    private SnapshotCompression CompressionFor(string path)
    {
        Span<byte> first = stackalloc byte[2];
        return (DataFiles.CompressionOf(path), first[..file.Read(0, first)].ToArray()) switch
        {
            (SnapshotCompression.None, [0x1F, 0x8B]) => SnapshotCompression.Gzip,
            (SnapshotCompression.None, [0x82, (byte)'S']) => SnapshotCompression.Snappy,
            var (named, _) => named,
        };
    }

    public void Sync() => file.Sync();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            file.Dispose();
        base.Dispose(disposing);
    }
}
