using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Protocol.Platform;
using Quoll.Server.Config;
using Quoll.Server.Host;
using Quoll.Server.Ports;
using Quoll.Server.Tls;
using Quoll.Storage;
using Quoll.Tools.Findings;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Doctor;

/// <summary>Runs a server's start up to its first write. Its refusals and warnings become findings.</summary>
/// <param name="config">The configuration.</param>
/// <param name="running">The answer at the configuration's client port; null if that port is free.</param>
internal sealed class DryStart(ServerConfig config, SurveyedServer? running) : ILogger
{
    public const string Refusal = "quoll serve would not start";

    /// <summary>The root, which counts twice, and /zookeeper with its two children.</summary>
    private const int BuiltInZnodes = 5;

    private readonly List<Finding> _findings = [];

    /// <summary>The evidence that a server runs on this configuration; null without any.</summary>
    private string? _occupant;

    /// <summary>After <see cref="Run"/>: the program at the client port, if that seems to be a server.</summary>
    public SurveyedServer? RunningServer => _occupant is null ? null : running;

    public List<Finding> Run(DataDepth depth, CancellationToken stop)
    {
        KerberosConfiguration.Use(config.Sasl.KerberosFile);
        var checks = new StartChecks(config, this);
        bool[] passed =
        [
            Passes(checks, () => CheckCertificates(checks)),
            Passes(checks, () => _occupant = FindOccupant(checks)),
            Passes(checks, () => checks.Run().ForEach(CheckPort)),
            Passes(checks, () => _findings.AddRange(DataChecksOf(checks).Run(depth, stop))),
        ];
        _findings.AddRange(SharedAddresses());
        var condition = _occupant is null ? "" : $", once the running server has stopped ({_occupant})";
        _findings.Add(passed.Contains(false)
            ? Finding.Fault(FindingKind.StartRefused, $"{Refusal} with {config.File}.", "")
            : Finding.Ok($"quoll serve would start with {config.File}{condition}"));
        return [.. _findings.Distinct()];
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => _findings.Add(Finding.Warn(FindingKind.StartWarning,
            formatter(state, exception), ""));

    // Such a file starts, but the two servers cannot both run.
    private IEnumerable<Finding> SharedAddresses() =>
        from member in config.Quorum.Ensemble?.Members.Values ?? []
        from address in member.Addresses
        where !HostAddresses.IsWildcard(address.Host)
        from port in new[] { address.QuorumPort, address.ElectionPort }
        where port > 0
        group member.Id by $"{Member.InBrackets(address.Host.ToLowerInvariant())}:{port}" into users
        let ids = users.Distinct().Order().ToList()
        where ids.Count > 1
        select Finding.Warn(FindingKind.SharedAddress,
            $"Servers {string.Join(" and ", ids)} have the same address, {users.Key}, so only one of them can run.",
            "Correct the host or the ports in their server.N entries.");

    private DataChecks DataChecksOf(StartChecks checks) => new(config, checks, isInUse: _occupant is not null)
    {
        IsRunningServerEmpty = running?.Load.Znodes <= BuiltInZnodes,
    };

    private bool Passes(StartChecks checks, Action check)
    {
        try
        {
            check();
            return true;
        }
        catch (Exception e) when (Explain(checks, e) is { } refusal)
        {
            _findings.Add(Finding.Fault(FindingKind.StartObstacle, refusal, ""));
            return false;
        }
    }

    private string? Explain(StartChecks checks, Exception e) => e switch
    {
        KeyStoreException or StorageException => e.Message,
        SocketException => StartChecks.WhyNoPort(config, e),
        IOException or UnauthorizedAccessException => checks.Unusable(e.Message).Message,
        _ => null,
    };

    private string? FindOccupant(StartChecks checks)
    {
        if (checks.Locked is { } locked)
            return $"it holds the lock on {locked}";

        // Without a client certificate, a TLS port tells nothing about its server.
        var answers = running is { Serves: true } || (running is not null && config.Listen.Port is null)
            || running?.Mode.Contains("ZooKeeper", StringComparison.Ordinal) == true;
        return checks.ForeignWriter ?? (answers ? $"it listens at {running!.Name}" : null);
    }

    private void CheckCertificates(StartChecks checks)
    {
        using var certificates = checks.LoadCertificates();
        foreach (var port in (string[])["client", "quorum", "admin", "metrics"])
        {
            if (certificates.DaysLeftOf(port) is >= 0 and var days)
            {
                _findings.Add(Finding.Ok(
                    $"The certificates of the {port} port were loaded, and expire in {Plural.Of(days, "day")}"));
            }
        }
    }

    private void CheckPort(Port port)
    {
        try
        {
            new PortReservation([port]).Dispose();
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse && _occupant is not null)
        {
            // The verdict says that the running server must stop first.
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressNotAvailable
            && config.Quorum is { HasOthers: true, BindRetries: 0 })
        {
            _findings.Add(Finding.Warn(FindingKind.AddressMissing, StartChecks.WhyNoPort(config, e),
                "At startup, the server will wait until that address is assigned to this machine. "
                + "Check that the configured address is correct."));
        }
    }
}
