using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Quoll.Server.Config;

namespace Quoll.Server.Tls;

/// <summary>
/// The server's certificates, for clients and for other servers. Finds new ones on disk, and tells the operator when one expires soon.
/// </summary>
internal sealed class Certificates : IDisposable
{
    public const int DaysOfWarning = 14;

    private const int MaxNamed = 10;
    private const int MaxNamedInADay = 1000;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private readonly ILogger _logger;
    private readonly TimeProvider _clock;
    private readonly ITimer _timer;
    private readonly Lock _reading = new();
    private readonly ConcurrentDictionary<string, ConnectionSecurity> _forHttp = [];
    private readonly HashSet<string> _named = [];
    private DateTimeOffset _warned;
    private DateTimeOffset _warnedOfClients;

    /// <exception cref="KeyStoreException">A store can't be used, or no handshake is possible.</exception>
    public Certificates(TlsSettings settings, ILogger logger, TimeProvider clock)
    {
        (_logger, _clock) = (logger, clock);
        Connected = new ConnectedCertificates(RevokedList.Read(settings.RevokedFile));
        Revoked = new RevokedFile(settings.RevokedFile, Connected, logger, clock);
        foreach (var warning in Revoked.Warnings)
            logger.CertificateWarning(warning);
        ForClients = settings.ForClients ? Load(settings.Clients) : null;
        ForPeers = settings.ForPeers ? Load(settings.Peers) : null;
        _timer = clock.CreateTimer(_ => Look(), null, Interval, Timeout.InfiniteTimeSpan);
        WarnOfExpiry();
    }

    /// <summary>Secures connections of clients; null without TLS.</summary>
    public ConnectionSecurity? ForClients { get; }

    /// <summary>Secures connections between servers; null without TLS.</summary>
    public ConnectionSecurity? ForPeers { get; }

    public ConnectedCertificates Connected { get; }

    public RevokedFile Revoked { get; }

    /// <summary>The days until the first certificate of a connected client expires; null if there is none.</summary>
    public int? DaysLeftOfConnected => Connected.Expiries() is [var first, ..] ? DaysUntil(first.Ends) : null;

    private IEnumerable<ConnectionSecurity> All => new[] { ForClients, ForPeers }.OfType<ConnectionSecurity>().Concat(_forHttp.Values);

    /// <summary>Loads the stores of a port for HTTPS, and watches them like the others.</summary>
    /// <exception cref="KeyStoreException">A store can't be used.</exception>
    public void Add(string name, TlsOptions options) => _forHttp[name] = Load(options);

    /// <summary>Lets in handshakes that wait on any port. Returns true if clients wait.</summary>
    public bool LetIn()
    {
        ForPeers?.LetIn();
        foreach (var security in _forHttp.Values)
            security.LetIn();
        return ForClients?.LetIn() == true;
    }

    /// <summary>The days until a port's certificate expires; null if the port has none.</summary>
    public int? DaysLeftOf(string port) => Of(port)?.Stores.Current.Expires is { } expires ? DaysUntil(expires) : null;

    /// <summary>1 while a new file of a port is not used, else 0; null if the port has no TLS.</summary>
    public int? FaultsOf(string port) => Of(port)?.Stores is { } stores
        ? Convert.ToInt32(stores.Fault is not null || (port != "quorum" && Revoked.Fault is not null))
        : null;

    /// <summary>Applies new stores at once. Returns the changes and all unusable files, for the operator.</summary>
    public List<string> Reload()
    {
        var renewed = ReadStores(areComplete: true);
        var faults = All.Select(security => security.Stores.Fault).OfType<string>().Distinct();
        return
        [
            .. renewed.Distinct().Select(prefix => $"certificates: new connections use the new files of {prefix}*"),
            .. faults.Select(fault => $"warning: {fault}. The server continues with its current certificates. "
                + "Correct the files before its next start"),
        ];
    }

    public void Dispose() => _timer.Dispose();

    /// <summary>Secures the connections of a port; null without TLS.</summary>
    public ConnectionSecurity? Of(string port) => port switch
    {
        "client" => ForClients,
        "quorum" => ForPeers,
        _ => _forHttp.GetValueOrDefault(port),
    };

    private ConnectionSecurity Load(TlsOptions options)
    {
        var settings = options.Stores with { NamesAuthorities = options.Demand != CertificateDemand.None };
        var stores = new TlsStores(settings, _clock);
        var security = new ConnectionSecurity(options, stores) { OnAuthorityFault = _logger.AuthorityNotAsked };
        if (security.WhyNoHandshake(stores.Current) is { } fault)
            throw new KeyStoreException(fault);
        foreach (var warning in stores.Current.Warnings)
            _logger.CertificateWarning(warning);
        if (options is { ChecksRevocation: true, Stores.IsBetweenServers: true }
            && Revocations.SourceFault(stores.Current.Certificate!.TargetCertificate) is { } missing)
        {
            _logger.CertificateWarning($"{options.Prefix}keyStore.location: the certificate {missing}: other servers may refuse it");
        }

        stores.Approve = material => Approve(security, material);
        return security;
    }

    private void Approve(ConnectionSecurity security, TlsMaterial material)
    {
        var check = new RenewalCheck(security, material);
        if ((security.WhyNoHandshake(material) ?? check.Fault()) is { } fault)
            throw new KeyStoreException(fault);
        foreach (var warning in material.Warnings.Concat(check.Warnings()))
            _logger.CertificateWarning(warning);
    }

    // Returns the prefixes of the stores whose new content is now in use.
    private List<string> ReadStores(bool areComplete)
    {
        List<string> renewed = [];
        lock (_reading)
        {
            foreach (var security in All)
            {
                var before = security.Stores.Current;
                if (!security.Stores.Look(areComplete))
                    continue;
                if (security.Stores.Fault is { } fault)
                    _logger.CertificatesNotUsed(fault);
                else
                    _logger.CertificatesChanged(security.Options.Prefix);
                if (security.Stores.Current != before)
                    renewed.Add(security.Options.Prefix);
            }
        }

        return renewed;
    }

    private void Look()
    {
        Revoked.Look();
        ReadStores(areComplete: false);
        WarnOfExpiry();
        WarnOfClients();

        // Start the timer only now: while a disk hangs, no further threads must wait for it.
        _timer.Change(Interval, Timeout.InfiniteTimeSpan);
    }

    // Once a day.
    private void WarnOfExpiry()
    {
        if (_clock.GetUtcNow() - _warned < TimeSpan.FromDays(1))
            return;
        foreach (var security in All)
        {
            if (security.Stores.Current.Expires is not { } expires || DaysUntil(expires) > DaysOfWarning)
                continue;
            _warned = _clock.GetUtcNow();
            _logger.CertificateExpires(security.Options.Prefix, expires.ToString("u", CultureInfo.InvariantCulture), DaysUntil(expires));
        }
    }

    // Names each subject once a day. Those that do not fit into a line follow in the next one.
    private void WarnOfClients()
    {
        if (_clock.GetUtcNow() - _warnedOfClients >= TimeSpan.FromDays(1))
            _named.Clear();
        var soon = Connected.Expiries()
            .FindAll(client => DaysUntil(client.Ends) < DaysOfWarning && !_named.Contains(client.Subject));
        if (soon.Count == 0 || _named.Count >= MaxNamedInADay)
            return;
        if (_named.Count == 0)
            _warnedOfClients = _clock.GetUtcNow();
        _named.UnionWith(soon.Take(MaxNamed).Select(client => client.Subject));
        var named = soon.Take(MaxNamed).Select(client => $"{client.Subject} ({client.Ends.ToUniversalTime():u})");
        var more = soon.Count > MaxNamed ? $"; and {soon.Count - MaxNamed} more" : "";
        _logger.ConnectedCertificatesExpire(string.Join("; ", named) + more);
    }

    private int DaysUntil(DateTimeOffset time) => (int)Math.Floor((time - _clock.GetUtcNow()).TotalDays);
}
