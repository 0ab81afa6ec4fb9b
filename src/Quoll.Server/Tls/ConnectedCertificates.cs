using System.Security.Authentication;

namespace Quoll.Server.Tls;

/// <summary>
/// The certificates with which clients are connected, on the client ports and on HTTPS. Rejects and disconnects the
/// revoked ones, and finds those that expire soon.
/// </summary>
internal sealed class ConnectedCertificates(RevokedList revoked)
{
    /// <summary>A certificate that is issued for less than this would always be about to expire.</summary>
    public static readonly TimeSpan ShortLived = TimeSpan.FromDays(30);

    private readonly Lock _gate = new();
    private readonly HashSet<Entry> _open = [];
    private volatile RevokedList _revoked = revoked;

    public RevokedList Revoked => _revoked;

    /// <summary>
    /// Counts a connection until the result is disposed of. Call this after the handshake, so that a list that has
    /// changed during the handshake applies.
    /// </summary>
    /// <exception cref="AuthenticationException">The certificate is revoked.</exception>
    public IDisposable? Admit(SecureConnection connection)
    {
        if (connection.Certificate is not { } certificate)
            return null;
        var texts = JavaName.TextsOf(certificate);
        var entry = new Entry(this, connection, texts, certificate.NotBefore, certificate.NotAfter);
        lock (_gate)
        {
            if (entry.IsRejectedBy(_revoked))
                throw new AuthenticationException($"its certificate, {entry.Subject}, is revoked ({RevokedList.Key})");
            _open.Add(entry);
        }

        return entry;
    }

    /// <summary>Replaces the list, and closes the connections that it rejects. Their sessions stay.</summary>
    /// <returns>The subject of each closed connection.</returns>
    public List<string> Use(RevokedList list)
    {
        List<Entry> rejected;
        lock (_gate)
        {
            _revoked = list;
            rejected = [.. _open.Where(entry => entry.IsRejectedBy(list))];
            _open.ExceptWith(rejected);
        }

        rejected.ForEach(entry => entry.Connection.Abort());
        return rejected.ConvertAll(entry => entry.Subject);
    }

    /// <summary>The first expiry of each subject, the earliest first, without short-lived certificates.</summary>
    /// <remarks>Four-letter words do not count, because the other servers' consoles send them.</remarks>
    public List<(string Subject, DateTimeOffset Ends)> Expiries()
    {
        lock (_gate)
        {
            return
            [
                .. _open.Where(entry => !entry.Connection.MayBeWord && entry.Ends - entry.Begins >= ShortLived)
                    .GroupBy(entry => entry.Subject, (subject, same) => (subject, Ends: same.Min(entry => entry.Ends)))
                    .OrderBy(first => first.Ends),
            ];
        }
    }

    /// <summary>Up to 100 connected subjects for each of up to 20 issuers.</summary>
    public Dictionary<string, string[]> SubjectsByIssuer()
    {
        lock (_gate)
        {
            return _open.Where(entry => !entry.Connection.MayBeWord)
                .GroupBy(entry => entry.Connection.Certificate!.Issuer, entry => entry.Subject).Take(20)
                .ToDictionary(same => same.Key, same => same.Distinct().Take(100).ToArray());
        }
    }

    private sealed class Entry(
        ConnectedCertificates all, SecureConnection connection, string[] texts, DateTimeOffset begins,
        DateTimeOffset ends) : IDisposable
    {
        public SecureConnection Connection => connection;

        public string Subject => texts[0];

        public DateTimeOffset Begins => begins;

        public DateTimeOffset Ends => ends;

        public bool IsRejectedBy(RevokedList list) => list.Rejects(begins, texts);

        public void Dispose()
        {
            lock (all._gate)
                all._open.Remove(this);
        }
    }
}
