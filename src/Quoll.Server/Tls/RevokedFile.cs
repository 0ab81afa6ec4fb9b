using Microsoft.Extensions.Logging;

namespace Quoll.Server.Tls;

/// <summary>Applies changes of <c>revokedCertificatesFile</c>. After a fault, the last good list stays.</summary>
/// <param name="first">The path at the start; null without the key.</param>
/// <param name="connected">Has the list that is in force.</param>
/// <param name="logger">Receives changes and faults.</param>
/// <param name="clock">Tells whether a file may still be being written.</param>
internal sealed class RevokedFile(string? first, ConnectedCertificates connected, ILogger logger, TimeProvider clock)
{
    private const int MaxNamed = 10;

    private readonly Lock _gate = new();
    private string? _path = first;
    private volatile string? _fault;
    private IReadOnlyList<string> _warnings = connected.Revoked.Warnings;

    /// <summary>Why the file's content is not in force; null if it is.</summary>
    public string? Fault => _fault;

    /// <inheritdoc cref="RevokedList.Warnings"/>
    public IReadOnlyList<string> Warnings => _warnings;

    public RevokedList InForce => connected.Revoked;

    /// <summary>Reads the file again, unless it has only just been written.</summary>
    public void Look()
    {
        lock (_gate)
        {
            if (_path is not null && (clock.GetUtcNow() - WrittenAt(_path)).Duration() >= TlsStores.SettleTime)
                Read();
        }
    }

    /// <summary>Reads the file that a reload has named. Returns the number of connections that this closes.</summary>
    public int Reload(string? path)
    {
        lock (_gate)
        {
            _path = path;
            return Read();
        }
    }

    // Reading the file then reports the error.
    private static DateTimeOffset WrittenAt(string path) =>
        new FileInfo(path) is { Exists: true } file ? file.LastWriteTimeUtc : DateTimeOffset.MinValue;

    private static string Some<T>(IEnumerable<T> items) => string.Join("; ", items.Distinct().Take(MaxNamed));

    private int Read()
    {
        try
        {
            var (old, next) = (connected.Revoked, RevokedList.Read(_path));
            _fault = null;
            foreach (var warning in next.Warnings.Except(_warnings))
                logger.CertificateWarning(warning);
            _warnings = next.Warnings;
            if (old.Fingerprint == next.Fingerprint)
                return 0;
            var closed = connected.Use(next);
            logger.RevokedListChanged(next.Names.Count, closed.Count, closed.Count == 0 ? "none" : Some(closed));
            if (old.Beyond(next) is [_, ..] dropped)
                logger.RevokedLinesDropped(dropped.Count, Some(dropped));
            return closed.Count;
        }
        catch (KeyStoreException e)
        {
            if (_fault != e.Message)
                logger.RevokedListNotUsed(e.Message);
            _fault = e.Message;
            return 0;
        }
    }
}
